/** Finds the calls of a user's workload that never succeed, since `invoke` hides their errors. */
import { HoldfastError } from '../../src/base/index.ts';
import { counted } from '../report/numbers.ts';
import type { WorkloadContext } from '../workloads/workload.ts';
import { withWorkload, type TestSteps } from './machine-workload.ts';

type Invoking = Pick<WorkloadContext, 'invoke'>;

interface Errors {
  count: number;
  /** The message of the first error with this code. */
  readonly message: string;
}

export class FailedCalls {
  readonly #succeeded = new Set<string>();
  /** The errors of each call, by their code. */
  readonly #errors = new Map<string, Map<string, Errors>>();

  /** Returns the test with a workload whose calls are counted. Their timing is unchanged. */
  watch<Client extends Invoking, Test extends TestSteps<Client>>(
    test: Test & TestSteps<Client>,
  ): Test {
    const { workload } = test;
    const watched = (client: Client): Client =>
      ({
        ...client,
        invoke: (f, what, call, output) =>
          client.invoke(f, what, () => this.#counting(f, call), output),
      }) satisfies Invoking;
    return withWorkload(test, (client: Client, shared: void) => workload(watched(client), shared));
  }

  /** One line for each call that failed in all runs, with its commonest error. */
  get lines(): readonly string[] {
    return [...this.#errors].flatMap(([f, errors]) => {
      if (this.#succeeded.has(f)) return [];
      const [code, { count, message }] = [...errors].toSorted(
        ([, a], [, b]) => b.count - a.count,
      )[0]!;
      const times = counted(count, 'time');
      return `'${f}' never succeeded, and failed ${times} with ${code}: ${message}`;
    });
  }

  #counting<T>(f: string, call: () => Promise<T>): Promise<T> {
    let result: Promise<T>;
    try {
      result = call();
    } catch (error) {
      this.#failed(f, error);
      throw error;
    }
    Promise.resolve(result).then(
      () => this.#succeeded.add(f),
      (error: unknown) => this.#failed(f, error),
    );
    return result;
  }

  #failed(f: string, error: unknown): void {
    if (!(error instanceof HoldfastError)) return;
    const errors = this.#errors.get(f) ?? new Map<string, Errors>();
    const same = errors.get(error.code) ?? { count: 0, message: error.message };
    same.count += 1;
    this.#errors.set(f, errors.set(error.code, same));
  }
}
