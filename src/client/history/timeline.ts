import { HoldfastError, invalid } from '../../base/index.ts';
import {
  dateOf,
  timeAt,
  type ClockStep,
  type PastResponse,
  type RevisionTime,
} from '../../registry/schema/index.ts';
import type { RevisionDate, Timeline } from '../api/history.ts';
import type { ReadOptions } from '../api/keys.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { show } from '../values/arguments.ts';
import { reader } from './past-reads.ts';

export async function timeline(calls: RegistryCalls, options: ReadOptions): Promise<Timeline> {
  const deadline = calls.deadline(options, 'read');
  const query = { type: 'timeline', time: undefined } as const;
  const result = resultOf(await reader(calls, options, deadline)(query), 'timeline');
  return new ClientTimeline(calls, options, result);
}

class ClientTimeline implements Timeline {
  readonly now: Date;
  readonly oldest: RevisionDate;
  readonly newest: RevisionDate;
  readonly knownAfter: number;
  readonly #calls: RegistryCalls;
  readonly #options: ReadOptions;
  readonly #clock: readonly ClockStep[];

  constructor(
    calls: RegistryCalls,
    options: ReadOptions,
    result: Extract<PastResponse, { type: 'timeline' }>,
  ) {
    this.#calls = calls;
    this.#options = options;
    this.#clock = result.clock;
    this.now = this.dateOf(result.now);
    this.oldest = this.#dated(result.oldest);
    this.newest = this.#dated(result.newest);
    this.knownAfter = result.knownAfter;
  }

  #dated({ revision, time }: RevisionTime): RevisionDate {
    return { revision, date: this.dateOf(time) };
  }

  dateOf(clusterTime: number): Date {
    return new Date(dateOf(this.#clock, clusterTime));
  }

  async revisionAt(date: Date | number): Promise<number> {
    const ms = Number(date);
    if (!Number.isFinite(ms)) {
      throw invalid(`date is ${show(date)}: pass a valid Date object`);
    }
    if (ms < this.oldest.date.getTime()) throw tooEarly(this.oldest);
    const time = Math.max(0, Math.floor(timeAt(this.#clock, ms)));
    const deadline = this.#calls.deadline(this.#options, 'read');
    const read = reader(this.#calls, this.#options, deadline);
    return resultOf(await read({ type: 'timeline', time }), 'timeline').found;
  }
}

function tooEarly({ revision, date }: RevisionDate): HoldfastError {
  const reach = `history reaches back to ${date.toISOString()} (revision ${revision})`;
  const remedy = 'to keep more, raise the limits historyMs, historyRevisions and historyBytes';
  return new HoldfastError('compacted', `the date is too early: ${reach}; ${remedy}`);
}
