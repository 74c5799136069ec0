/** The system outside of the cluster on which the effects of the machine `jobs` work. */
import type { Handled, Job } from '../../checkers/jobs/records.ts';
import type { NodeProgram } from '../../simulation/node-program.ts';
import { jobs } from './machine.ts';

const ATTEMPTS = 3;
const WORK_MS = 10;
const OPTIONS = { attempts: ATTEMPTS, timeout: 200, retryDelay: 30, concurrency: 4 };
/**
 * For each kind of faulty job, how many calls of its effect fail before one succeeds. A `fragile`
 * effect uses up its attempts, becomes a dead letter, and succeeds only once that is retried.
 */
const FAILURES: Partial<Record<NonNullable<Job['trouble']>, number>> = {
  flaky: 1,
  fragile: ATTEMPTS + 1,
};

export class ExternalSystem {
  readonly #handled = new Map<string, { ids: Set<string>; calls: number; successes: number }>();

  get handled(): Handled[] {
    return Array.from(this.#handled, ([name, one]) => ({ ...one, name, ids: [...one.ids] }));
  }

  readonly program: NodeProgram = (node) => {
    const handle = async ({ name, trouble }: Job, id: string): Promise<void> => {
      const record = this.#handled.get(name) ?? { ids: new Set(), calls: 0, successes: 0 };
      this.#handled.set(name, record);
      record.ids.add(id);
      const call = ++record.calls;
      if (trouble === 'hangs' && call === 1) await new Promise(() => {});
      await node.pause(WORK_MS);
      if (trouble !== undefined && call <= (FAILURES[trouble] ?? 0)) throw new Error('no luck');
      record.successes += 1;
    };
    void node.machine(jobs).effects((job, { id }) => handle(job, id), {
      ...OPTIONS,
      onError: () => {},
    });
  };
}
