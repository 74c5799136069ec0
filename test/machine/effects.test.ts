/** Effects on one node, whose leadership the test controls. */
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { defineStateMachine, ofType } from '../../src/machine/index.ts';
import type { EffectCall, EffectEvent } from '../../src/machine/index.ts';
import type { LeadershipOptions, NodeLeadership } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { copy, Replicas, snapshotOf } from './support/replicas.ts';

interface Mail {
  readonly to: string;
}

const mails = defineStateMachine({
  effect: ofType<Mail>(),
  state: () => ({ sent: 0 }),
  apply(state, { to }: { to: readonly string[] }, context) {
    for (const one of to) context.effect({ to: one });
    if (to.includes('nobody')) throw new Error('nobody has no address');
    state.sent += to.length;
  },
});

/** Replicas behind a node that leads when the test says so. */
class Node extends Replicas {
  readonly #offers: NodeLeadership[] = [];
  #ask: (() => void) | undefined;
  #present = new AbortController();
  #term = 0;

  lead(): void {
    this.#present = new AbortController();
    this.#offers.push({ term: ++this.#term, signal: this.#present.signal });
    this.#ask?.();
  }

  lose(): void {
    this.#present.abort();
  }

  async *leaderships({ signal }: LeadershipOptions): AsyncGenerator<NodeLeadership> {
    signal?.addEventListener('abort', () => this.#ask?.());
    const isOver = (): boolean => signal?.aborted === true;
    while (!isOver()) {
      const next = this.#offers.shift();
      if (next !== undefined) yield next;
      else await new Promise<void>((resolve) => (this.#ask = resolve));
    }
  }
}

function start() {
  const node = new Node(mails.create(), mails.create());
  const stop = new AbortController();
  return { node, calls: mails.use(node), stop, signal: stop.signal };
}

test('[SM-10] the leader gives out each effect until it is acknowledged', async () => {
  const { node, calls, stop, signal } = start();
  await calls.propose({ to: ['a', 'b'] });
  const seen: EffectCall<Mail>[] = [];
  const handling = calls.effects((_mail, call) => void seen.push(call), { signal });
  await sleep(5);
  assert.equal(seen.length, 0, 'a node that does not lead hands out nothing');
  node.lead();
  await until('two effects run', () => seen.length === 2, { everyMs: 1 });
  await assert.rejects(calls.propose({ to: ['x', 'nobody'] }), /has no address/);
  const { index } = await calls.propose({ to: ['c'] });
  await until('three effects run', () => seen.length === 3, { everyMs: 1 });
  assert.deepEqual(
    seen.map(({ id, number, effect, attempt }) => [id, number, effect.to, attempt]),
    [
      ['10/0', 0, 'a', 1],
      ['10/1', 1, 'b', 1],
      [`${index}/0`, 0, 'c', 1],
    ],
  );
  stop.abort();
  await handling;
  assert.deepEqual(await calls.pendingEffects(), []);
  assert.equal(await snapshotOf(node.machines[1]!), await snapshotOf(node.machines[0]!));
});

test('[SM-10] after a change of the leader the open effects are given out again', async () => {
  const { node, calls, stop, signal } = start();
  await calls.propose({ to: ['a', 'b', 'c'] });
  const before = await calls.pendingEffects();
  // The next leader was restored from a snapshot.
  const next = new Node(await copy(node.machines[0]!, mails.create()));
  const nextCalls = mails.use(next);
  assert.deepEqual(await nextCalls.pendingEffects(), before);
  await nextCalls.acknowledge([before[0]!.id, 'unknown']);

  const seen: string[] = [];
  const signals: AbortSignal[] = [];
  const handling = nextCalls.effects(
    async ({ to }, call) => {
      seen.push(to);
      signals.push(call.signal);
      // The first leadership ends before its handlers do.
      if (signals.length > 2) return;
      await new Promise((_resolve, reject) => {
        call.signal.addEventListener('abort', () => reject(new Error('not now')));
      });
    },
    { signal },
  );
  next.lead();
  await until('two effects run', () => seen.length === 2, { everyMs: 1 });
  next.lose();
  assert.ok(signals.every((one) => one.aborted));
  next.lead();
  await until('four effects run', () => seen.length === 4, { everyMs: 1 });
  assert.deepEqual(seen, ['b', 'c', 'b', 'c']);
  stop.abort();
  await handling;
  assert.deepEqual(await nextCalls.pendingEffects(), []);
});

test('[SM-10] an effect that an earlier leader acknowledges late is not given out', async () => {
  const { node, calls, stop, signal } = start();
  await calls.propose({ to: ['a', 'b', 'c'] });
  const seen: string[] = [];
  const handling = calls.effects(
    async ({ to }) => {
      seen.push(to);
      if (to === 'a') await calls.acknowledge(['10/1']);
    },
    { signal, concurrency: 1 },
  );
  node.lead();
  await until('two effects run', () => seen.length === 2, { everyMs: 1 });
  stop.abort();
  await handling;
  assert.deepEqual(seen, ['a', 'c']);
});

test('[SM-11] a handler that throws is called again later, and other effects go on', async () => {
  const { node, calls, stop, signal } = start();
  node.lead();
  const times: number[] = [];
  const errors: unknown[] = [];
  const done: string[] = [];
  const handling = calls.effects(
    ({ to }, { attempt }) => {
      if (to === 'bad') times.push(performance.now());
      if (to === 'bad' && attempt < 3) throw new Error(`attempt ${attempt}`);
      done.push(to);
    },
    { signal, concurrency: 1, onError: (error) => errors.push(error) },
  );
  await calls.propose({ to: ['bad', 'good', 'better'] });
  await until('three effects end', () => done.length === 3, { everyMs: 1 });
  assert.deepEqual(done, ['good', 'better', 'bad']);
  assert.deepEqual(errors.map(String), ['Error: attempt 1', 'Error: attempt 2']);
  const [first, second, third] = times as [number, number, number];
  assert.ok(second - first >= 99 && third - second >= 199, 'the pause grows');
  stop.abort();
  await handling;
});

test('[SM-17] each call of a handler is published, with its end', async (t) => {
  const seen: string[] = [];
  const listeners = ['start', 'end'].map((name) => {
    const listener = (event: unknown): void => {
      const { id, done } = event as EffectEvent;
      seen.push(`${name} ${id} ${String(done)}`);
    };
    subscribe(`holdfast:effect:${name}`, listener);
    return () => unsubscribe(`holdfast:effect:${name}`, listener);
  });
  t.after(() => {
    for (const end of listeners) end();
  });
  const { node, calls, stop, signal } = start();
  const { index } = await calls.propose({ to: ['anna'] });
  let isFirst = true;
  const handler = (): void => {
    if (!isFirst) return;
    isFirst = false;
    throw new Error('busy');
  };
  const ended = calls.effects(handler, { signal, onError: () => undefined });
  node.lead();
  await until('four effects run', () => seen.length === 4, { everyMs: 1 });
  stop.abort();
  await ended;
  const id = `${index}/0`;
  const first = [`start ${id} undefined`, `end ${id} false`];
  assert.deepEqual(seen, [...first, `start ${id} undefined`, `end ${id} true`]);
});

test('[SM-11] without `onError` a warning reports an effect that keeps failing', async () => {
  const { node, calls, stop, signal } = start();
  node.lead();
  const warned = new Promise<Error>((resolve) => process.once('warning', resolve));
  const handling = calls.effects(() => assert.fail('the mail server is gone'), { signal });
  await calls.propose({ to: ['a'] });
  assert.match((await warned).message, /effect 10\/0 has thrown 3 times.*the mail server is gone/);
  stop.abort();
  await handling;
});

test('[OWN-13] handlers may listen to their signal as often as they like', async () => {
  const { node, calls, stop, signal } = start();
  node.lead();
  const warnings: Error[] = [];
  const listen = (warning: Error): void => void warnings.push(warning);
  process.on('warning', listen);
  let handled = 0;
  const handler = (_mail: Mail, call: EffectCall<Mail>): void => {
    handled += 1;
    call.signal.addEventListener('abort', () => undefined);
  };
  const handling = calls.effects(handler, { signal });
  await calls.propose({ to: Array.from({ length: 20 }, (_, i) => `${i}`) });
  await until('all effects run', () => handled === 20, { everyMs: 1 });
  await turn();
  process.off('warning', listen);
  assert.deepEqual(warnings, []);
  stop.abort();
  await handling;
});

test('[SM-11] at most `concurrency` handlers run at a time', async () => {
  const { node, calls, stop, signal } = start();
  node.lead();
  let running = 0;
  let most = 0;
  let done = 0;
  const handler = async (): Promise<void> => {
    most = Math.max(most, ++running);
    await turn();
    running -= 1;
    done += 1;
  };
  const handling = calls.effects(handler, { signal, concurrency: 3 });
  await calls.propose({ to: Array.from({ length: 500 }, (_, i) => `${i}`) });
  await until('all effects end', () => done === 500, { everyMs: 1 });
  assert.equal(most, 3);
  stop.abort();
  await handling;
});

test('[SM-12] effects that end together are acknowledged by one command', async () => {
  const { node, calls, stop, signal } = start();
  node.lead();
  let done = 0;
  const handling = calls.effects(() => void (done += 1), { signal });
  await calls.propose({ to: Array.from({ length: 2_000 }, (_, i) => `${i}`) });
  await until('all effects end', () => done === 2_000, { everyMs: 1 });
  stop.abort();
  await handling;
  assert.deepEqual(await calls.pendingEffects(), []);
  assert.ok(node.log.length < 200, `${node.log.length} commands`);
});

test('[SM-12] an acknowledgement that fails is proposed again', async () => {
  const { node, calls, stop, signal } = start();
  node.lead();
  await calls.propose({ to: ['a'] });
  const propose = node.propose.bind(node);
  let failures = 0;
  node.propose = async (command) => {
    if (++failures < 3) throw new Error('no quorum');
    return await propose(command);
  };
  let calledFor = 0;
  const handling = calls.effects(() => void (calledFor += 1), { signal });
  await until('three attempts fail', () => failures === 3, { everyMs: 1 });
  stop.abort();
  await handling;
  assert.equal(calledFor, 1);
  assert.deepEqual(await calls.pendingEffects(), []);
});

test('[SM-10] a node has one handler, and only for its own state machine', async () => {
  const { calls, node, stop, signal } = start();
  const handling = calls.effects(() => undefined, { signal });
  await sleep(1);
  await assert.rejects(
    calls.effects(() => undefined),
    /already has an effect handler/,
  );
  stop.abort();
  await handling;
  const other = defineStateMachine({ state: () => ({}), apply: () => undefined });
  await assert.rejects(
    other.use(node).effects(() => undefined),
    /a different state machine/,
  );
});

const handler = (): void => undefined;

test('[SM-15] arguments of `effects` that break a rule are rejected', async () => {
  const { calls } = start();
  const rejected: readonly (readonly [unknown, unknown, RegExp])[] = [
    [undefined, {}, /the handler must be a function/],
    [handler, { onError: 1 }, /onError must be a function/],
    [handler, { signal: new AbortController() }, /signal takes an AbortSignal/],
    [handler, { concurrency: 0 }, /concurrency 0: it must be a whole number from 1/],
    [handler, { concurency: 2 }, /did you mean 'concurrency'/],
  ];
  for (const [given, options, message] of rejected) {
    const call = calls.effects(given as typeof handler, options as object);
    await assert.rejects(call, { code: 'invalid-argument', message });
  }
});
