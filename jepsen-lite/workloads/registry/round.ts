/**
 * A few new sessions make calls on a few new keys, one at a time. The changes are read after each
 * call, so the model knows when keys and sessions have expired. A round ends at its first doubt.
 */
import { HoldfastError, op, type Watch } from '../../../src/client/index.ts';
import type { Call, Grant, Observation, Quota, Watched } from '../../checkers/registry/calls.ts';
import { pick } from '../random-choice.ts';
import { closeSession, openSession } from '../session-use.ts';
import type { WorkloadContext } from '../workload.ts';
import { Actor } from './actor.ts';
import { drawCall } from './draws.ts';
import { plainEvent, plainResult, plainRevision } from './outputs.ts';
import { drawQuota, underQuota } from './quotas.ts';

/** The codes that the model decides on. Faults cause the others. */
const REJECTIONS: ReadonlySet<string> = new Set([
  'locked',
  'not-held',
  'lock-conflict',
  'session-expired',
  'invalid-argument',
  // No drawn call may fail with these.
  'internal',
  'invalid-key',
  'invalid-value',
  'not-found',
  'too-large',
]);
const SESSIONS = 3;
/** The least TTL that a cluster accepts by default. */
const SHORT_TTL_MS = 1_000;
const LASTING = { keepAlive: true, ttlMs: 60_000 };
/** Calls name only so many of the latest revisions, grants and sessions. */
const RECENT = 4;
const SHARES = { unrenewed: 0.35, ownSession: 0.1, retired: 0.3, slowEvent: 0.1 };
const MAX_PAUSE_MS = 10;
const SLOW_EVENT_MS = 150;
/** A final call must not time out, and this one waits for the slow reader of the watch. */
const FINAL_PROGRESS = { timeout: '5s' };
/** More keys than a command expires besides those that it names. */
const BACKLOG = { keys: 17, maxTtlMs: 100 };

export class Round {
  readonly #context: WorkloadContext;
  /** The prefix of all keys of the round. */
  readonly #name: string;
  /** The prefix of the keys that the drawn calls name. */
  readonly #keyPrefix: string;
  readonly #quota: Quota | undefined;
  readonly #sessionsLast: boolean;
  readonly #opened: Actor[] = [];
  readonly #own: Actor;
  readonly #revisions: number[] = [];
  readonly #grants: Grant[] = [];
  readonly #onGrant = (grant: Grant): void => void this.#grants.push(grant);
  /** The keys whose locks may have been broken. */
  readonly #broken = new Set<string>();
  /** The sessions that make calls. One that has ended stays for a while. */
  #acting: Actor[] = [];
  #lastKey: string | undefined;
  #observed = { revision: 0, grants: 0 };

  constructor(context: WorkloadContext, name: string, sessions: 'ending' | 'lasting') {
    this.#sessionsLast = sessions === 'lasting';
    this.#context = context;
    this.#name = name;
    this.#keyPrefix = `${name}keys/`;
    this.#quota = this.#sessionsLast ? undefined : drawQuota(context, this.#keyPrefix);
    this.#own = new Actor(context, this.#onGrant);
  }

  play(goesOn: (steps: number) => boolean): Promise<void> {
    const play = (): Promise<void> => this.#playSteps(goesOn);
    return this.#quota === undefined ? play() : underQuota(this.#context, this.#quota, play);
  }

  async #playSteps(goesOn: (steps: number) => boolean): Promise<void> {
    const context = this.#context;
    const { registry } = context;
    const revision = await context.invoke('read-revision', {}, () => registry.revision());
    if (revision === undefined) return;
    this.#observed = { revision, grants: 0 };
    const watch = registry.watch({ prefix: this.#name, from: revision + 1 });
    const events: Watched[] = [];
    const following = this.#follow(watch, events);
    for (let steps = 0; goesOn(steps) && (await this.#next()); steps++) {
      await context.pause(context.random() * MAX_PAUSE_MS);
    }
    const patience = this.#sessionsLast ? FINAL_PROGRESS : {};
    const reached = await context.invoke('watch-progress', {}, () => watch.progress(patience));
    await watch.close();
    await following;
    const output = { events, isComplete: reached !== undefined };
    context.note('watched', { value: { round: this.#name }, output });
    await Promise.all(this.#opened.map(({ session }) => closeSession(context, session!)));
    await context.invoke('clean-up', {}, () => registry.deletePrefix(this.#name));
  }

  async #follow(watch: Watch, events: Watched[]): Promise<void> {
    try {
      for await (const event of watch) {
        events.push(plainEvent(event));
        if (this.#context.random() < SHARES.slowEvent) await this.#context.pause(SLOW_EVENT_MS);
      }
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  /** Makes one call. Returns whether the model can follow it. */
  async #next(): Promise<boolean> {
    const context = this.#context;
    this.#acting = this.#acting.filter(
      (one) => !one.isDoubted || context.random() > SHARES.retired,
    );
    if (this.#acting.length < SESSIONS) return await this.#open();
    const actor = context.random() < SHARES.ownSession ? this.#own : pick(context, this.#acting);
    const call = drawCall({
      random: () => context.random(),
      prefix: this.#keyPrefix,
      lastKey: this.#lastKey,
      session: actor.id,
      sessions: this.#opened.slice(-RECENT).map(({ id }) => id),
      revisions: this.#revisions.slice(-RECENT),
      grants: this.#grants.slice(-RECENT),
      held: [...actor.holds.keys()],
    });
    if ('key' in call && call.type !== 'invalid') this.#lastKey = call.key;
    if (call.type === 'closeSession' && this.#sessionsLast) return true;
    if (call.type === 'breakLock') this.#broken.add(call.key);
    // A second hold must end at once, and without a revision of its own.
    const isSecond = call.type === 'lock' && actor.holds.has(call.key);
    if (isSecond && (call.options.try !== true || this.#broken.has(call.key))) return true;
    const [, isClear] = await Promise.all([this.#addBacklog(call), this.#step(actor, call)]);
    return isClear;
  }

  /** Writes keys outside the round that expire just before the key of this call. */
  async #addBacklog(call: Call): Promise<void> {
    const { ttl = Infinity }: { ttl?: number } = Object('options' in call ? call.options : call);
    if (ttl > BACKLOG.maxTtlMs) return;
    const puts = Array.from({ length: BACKLOG.keys }, (_, i) =>
      op.put(`backlog/${this.#name}${ttl}/${i}`, '', { ttl: `${ttl}ms` }),
    );
    const txn = this.#context.registry.txn().then(...puts);
    await this.#context.invoke('add-backlog', {}, () => txn.commit());
  }

  async #open(): Promise<boolean> {
    const keepAlive = this.#context.random() > SHARES.unrenewed;
    const choice = keepAlive ? { keepAlive } : { keepAlive, ttlMs: SHORT_TTL_MS };
    const session = await openSession(this.#context, this.#sessionsLast ? LASTING : choice);
    if (session === undefined) return false;
    const actor = new Actor(this.#context, this.#onGrant, session);
    this.#opened.push(actor);
    this.#acting.push(actor);
    return await this.#step(actor, { type: 'openSession', key: `${this.#name}alive/${actor.id}` });
  }

  async #step(actor: Actor, call: Call): Promise<boolean> {
    const context = this.#context;
    const round = this.#name;
    const what = {
      ...('key' in call && { key: call.key }),
      value: { round, session: actor.id, call, ...(this.#quota && { quota: this.#quota }) },
    };
    let isClear = true;
    const make = (): Promise<unknown> =>
      actor.call(call).catch((error: unknown) => {
        isClear = isRejection(error) && call.type !== 'openSession';
        throw error;
      });
    const wasDoubted = actor.isDoubted;
    await context.invoke(call.type, what, make, (result) => ({
      output: plainResult(result) ?? null,
    }));
    // These have several steps, and the loss of their session may come between them.
    const isCutOff =
      actor.isDoubted && (call.type === 'unlock' || (call.type === 'lock' && !wasDoubted));
    if (!isClear || isCutOff) return false;
    const observe = (): Promise<Observation> => this.#observe();
    const seen = await context.invoke('read-changes', { value: { round } }, observe, (output) => ({
      output,
    }));
    return seen !== undefined;
  }

  async #observe(): Promise<Observation> {
    const { registry } = this.#context;
    const [prefix, after] = [this.#name, this.#observed.revision];
    const grants = this.#grants.slice(this.#observed.grants);
    const page = await registry.changes({ prefix, after });
    // This fails if a compaction may have taken some of those changes.
    if (page.revision > after + 1) await registry.count({ prefix, revision: Math.max(after, 1) });
    const revisions = page.revisions.map(plainRevision).toReversed();
    this.#revisions.push(...revisions.map(({ revision }) => revision));
    this.#observed = { revision: page.revision, grants: this.#observed.grants + grants.length };
    const doubted = this.#opened.filter((one) => one.isDoubted).map(({ id }) => id);
    return { revisions, doubted, grants };
  }
}

function isRejection(error: unknown): boolean {
  if (!(error instanceof HoldfastError) || error.outcome === 'unknown') return false;
  return REJECTIONS.has(error.code) || error.fields?.limit?.startsWith('quota') === true;
}
