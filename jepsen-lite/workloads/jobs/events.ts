/** Records the events of the state machine `jobs` in the history, across successive watches. */
import { HoldfastError } from '../../../src/client/index.ts';
import type { Delivered } from '../../checkers/jobs/records.ts';
import type { WorkloadContext } from '../workload.ts';
import { jobs } from './machine.ts';

export class EventFollower {
  #from = 1;
  /** Whether history was compacted since the last event, so that some may be missing. */
  #hasGap = false;
  #last = -1;

  /** The number of the last event that was delivered. */
  get last(): number {
    return this.#last;
  }

  async follow(context: WorkloadContext, signal: AbortSignal): Promise<void> {
    const watch = context.machine(jobs).watch({ from: this.#from, signal });
    let events: Delivered['events'][number][] = [];
    try {
      for await (const { event, topic, revision, last } of watch) {
        events.push([event, topic]);
        if (!last) continue;
        const output: Delivered = { events, hasGap: this.#hasGap };
        context.note('events', { output, revision });
        [this.#from, this.#hasGap, this.#last, events] = [revision + 1, false, event, []];
      }
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'compacted') throw error;
      this.#from = (await context.machine(jobs).read()).revision + 1;
      this.#hasGap = true;
    } finally {
      await watch.close();
    }
  }
}
