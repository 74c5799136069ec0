/** The panel that shows a lock's holders and queue, and lets an operator break the lock. */
import { addressOfEntry } from './address.ts';
import type { LockBreak, LocksView, LockView, QueueEntryView, Text } from './data.ts';
import { askFirst } from './dialogs.ts';
import type { Details } from './entry-details.ts';
import type { Model } from './model.ts';
import { failureOf, noticeLines, type Notice } from './notice.ts';
import { heldText, holderText, isLate, queueEntryText, renewalText, waitText } from './reasons.ts';
import { ask, send } from './server.ts';
import { countText, durationText, nameText } from './text.ts';
import { button, h, type Child } from './tree.ts';

const WARNING =
  'The holder is notified, but may still be working. ' +
  'Only resources that check fencing tokens are safe from it.';

export class LockDetails implements Details {
  readonly #model: Model;
  readonly #name: Text;
  #lock: LockView | undefined;
  #isLoaded = false;
  #notice: Notice | undefined;

  constructor(model: Model, name: Text) {
    this.#model = model;
    this.#name = name;
  }

  async load(): Promise<void> {
    const { at } = this.#model.route;
    const { locks } = await ask<LocksView>('locks', { at, name: this.#name });
    [this.#lock] = locks;
    this.#isLoaded = true;
  }

  content(): readonly Child[] {
    const title = h('h2', { class: 'name' }, nameText(this.#name));
    const notice = h('div', { class: 'notice', role: 'status' }, ...noticeLines(this.#notice));
    const lock = this.#lock;
    const { route, now } = this.#model;
    const at = route.at ?? now;
    if (lock === undefined) {
      return [title, notice, h('p', {}, this.#isLoaded ? 'This lock is free.' : '')];
    }
    const rest = lock.waitingCount - lock.waiting.length;
    const queue = lock.waiting.map((waiting, i) => {
      const since = `for ${durationText(at - waiting.since)}`;
      return this.#queueItem(waiting, `${since}; ${waitText(lock, i)}`);
    });
    const more = rest > 0 ? [h('li', { class: 'more' }, `and ${countText(rest)} more`)] : [];
    return [
      title,
      notice,
      h(
        'p',
        { class: lock.holders.some(isLate) ? 'reason late' : 'reason' },
        `${holderText(lock, at)}.`,
      ),
      h('h3', {}, lock.holders.length === 1 ? 'Holder' : 'Holders'),
      h('ul', { class: 'places' }, ...lock.holders.map((holder) => this.#holderItem(holder, at))),
      h('h3', {}, `Waiting: ${countText(lock.waitingCount)}`),
      h('ol', { class: 'places' }, ...queue, ...more),
    ];
  }

  #holderItem(holder: QueueEntryView, at: number): Child {
    const renewal = renewalText(holder);
    const since = `${heldText(holder, at)}, token ${holder.token}`;
    return this.#queueItem(holder, renewal === '' ? since : `${since}; ${renewal}`, holder);
  }

  #queueItem(queueEntry: QueueEntryView, text: string, holder?: QueueEntryView): Child {
    const { remainingMs = 0, ttlMs } = queueEntry;
    const address = addressOfEntry('sessions', `${queueEntry.session}`, this.#model.route.at);
    const isTimed = holder !== undefined && ttlMs !== undefined && !queueEntry.delayed;
    const share = isTimed ? Math.max(0, Math.min(1, remainingMs / ttlMs)) : 0;
    const bar = h('i', { style: `width: ${(share * 100).toFixed(1)}%` });
    const mayBreak = holder !== undefined && this.#model.route.at === undefined;
    return h(
      'li',
      { class: isLate(queueEntry) ? 'late' : '' },
      h('a', { href: address }, queueEntryText(queueEntry)),
      h('span', { class: 'more' }, text),
      ...(isTimed ? [h('span', { class: 'left', 'aria-hidden': 'true' }, bar)] : []),
      ...(mayBreak ? [button('Break …', () => this.#confirm(holder))] : []),
    );
  }

  #confirm(holder: QueueEntryView): void {
    const question = `Break the lock ${nameText(this.#name)} of ${queueEntryText(holder)}?`;
    askFirst(
      { question, warning: WARNING, action: 'Break the lock', asksReason: true },
      (reason) => void this.#break(holder, reason),
    );
  }

  /** The token spares a session that has got the lock since the question was asked. */
  async #break(holder: QueueEntryView, reason: string): Promise<void> {
    const body: LockBreak = { name: this.#name, token: holder.token, reason };
    try {
      await send('PUT', 'broken-lock', {}, body);
      this.#notice = { kind: 'info', text: `The lock of ${queueEntryText(holder)} was broken.` };
    } catch (error) {
      this.#notice = failureOf(error, 'the lock', 'broken');
    }
    this.#model.changed();
    this.#model.written();
  }
}
