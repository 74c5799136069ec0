/**
 * Serializes a consensus core as a fingerprint. Two cores with the same fingerprint behave alike
 * from here on, so only one of them is explored. The lists below name omitted fields, which do not
 * affect behaviour or follow from other fields. Including even one such counter would make nearly
 * all states distinct.
 */
import { invariant } from '../../src/base/index.ts';
import type { OpenRaft } from './core-copy.ts';
import type { Message } from '../../src/raft/index.ts';
import type { Budget } from './budget.ts';

const SETTINGS = [
  'pace',
  'slackTicks',
  'options',
  '$givenOptions',
  'id',
  'storeId',
  'memoryTicks',
  '$maxMessages',
  '$maxBytes',
];
/** Omitted fields that can be derived from the terms in the log, and from the disk. */
const KNOWN = ['$tail', 'time', '$lastTime', 'recorded', 'uncommittedBytes'];
/** Omitted counters whose values serve only as identifiers. */
const COUNTERS = ['$lastToken', 'token', 'tickCount'];
/**
 * Timer fields, omitted unless time passes in single ticks: a timeout always sets them to the same
 * values.
 */
const TIMERS = ['electionElapsed', 'electionTimeout', '$missesLeader'];
/**
 * Omitted fields that matter only if the core is notified of the applied index, which an
 * exploration never does.
 */
const FOR_APPLYING = [
  'applyDelay',
  'heardCommit',
  '$inheritedIndex',
  'ticksWithoutCommit',
  'isNeeded',
];
/** Omitted fields that are only reported outside the core, or only speed up messages. */
const FOR_OTHERS = ['out', 'announced', 'handover', 'responseOrder', 'mayWait', 'lastPartTick'];
/** Omitted fields that never change, since explored nodes always count as observed. */
const FOR_OBSERVERS = ['isObserved', 'isUnobserved'];
const LEFT_OUT = [SETTINGS, KNOWN, COUNTERS, FOR_APPLYING, FOR_OTHERS, FOR_OBSERVERS].flat();
/** Fields that record which heartbeat round a reply confirms. Omitted if no reads are explored. */
const FOR_READS = ['rounds', 'round', 'ackedRound'];
/** Fields that record the timing of heartbeat rounds for leases. Omitted without single ticks. */
const FOR_LEASES = ['$begun', 'ackedRoundTick', 'leaseVoid'];
/** Fields that only membership changes use. Omitted if the budget allows no such change. */
const FOR_MEMBERS = ['hasFollowed', 'catchUpMark'];

/** Fields that hold a point in time, in ticks. The fingerprint has the time elapsed since then. */
const TIME_FIELDS = new Set([
  'lastReplyTick',
  'lastAdvanceTick',
  'lastHeartbeatTick',
  'startTick',
  'stepTick',
  'ackedRoundTick',
  'tick',
]);

/** Fingerprints that distinguish states. */
export interface StateText {
  readonly ofCore: (raft: OpenRaft) => string;
  readonly ofMessage: (message: Message) => string;
  /** The fingerprint of a value that contains no points in time. */
  readonly of: (value: unknown) => string;
}

export class CoreText implements StateText {
  readonly #omitted: ReadonlySet<string>;
  readonly #electionTicks: number;

  constructor({ reads, changes, ticks }: Budget, electionTicks: number) {
    const forReads = reads + ticks === 0 ? FOR_READS : [];
    const forMembers = changes === 0 ? FOR_MEMBERS : [];
    const forTicks = ticks === 0 ? [...TIMERS, ...FOR_LEASES] : [];
    this.#omitted = new Set([...LEFT_OUT, ...forReads, ...forMembers, ...forTicks]);
    this.#electionTicks = electionTicks;
  }

  ofCore({ $core }: OpenRaft): string {
    return this.#write($core, $core.tickCount);
  }

  ofMessage(message: Message): string {
    return this.of(message);
  }

  of(value: unknown): string {
    return this.#write(value, 0);
  }

  #write(value: unknown, now: number): string {
    if (value === undefined) return '';
    if (typeof value === 'string') return value;
    if (typeof value === 'boolean') return value ? '+' : '-';
    if (typeof value === 'number') return String(value);
    invariant(typeof value === 'object' && value !== null, 'a core has no such values', value);
    if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
    if (Array.isArray(value)) return `[${value.map((one) => this.#write(one, now)).join()}]`;
    if (value instanceof Set) return `{${sortedIds(value).join()}}`;
    if (value instanceof Map) {
      return `{${[...value].map(([key, one]) => `${key}:${this.#write(one, now)}`).join()}}`;
    }
    return this.#writeObject(value, now);
  }

  #writeObject(value: object, now: number): string {
    if ('$lastIndexes' in value) return inflightText(value as Inflight);
    let text = '(';
    for (const [name, one] of Object.entries(value)) {
      if (this.#omitted.has(name)) continue;
      if (TIME_FIELDS.has(name)) text += Math.min(now - one, this.#electionTicks);
      else if (name === 'sinceLeader') text += Math.min(one, this.#electionTicks);
      else text += this.#write(one, now);
      text += ';';
    }
    return `${text})`;
  }
}

function sortedIds(ids: ReadonlySet<string>): readonly string[] {
  return [...ids].toSorted((a, b) => (a < b ? -1 : 1));
}

/** The window of appends in flight, with its private fields. */
interface Inflight {
  readonly $lastIndexes: readonly number[];
  readonly $head: number;
}

/**
 * Serializes the window of appends in flight, without the entries before `$head`, which no longer
 * matter.
 */
function inflightText({ $lastIndexes, $head }: Inflight): string {
  return `<${$lastIndexes.slice($head).join()}>`;
}
