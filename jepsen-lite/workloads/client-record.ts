/** Records the calls of one client, in simulations and in runs on real processes. */
import { HoldfastError } from '../../src/base/index.ts';
import { keepInnerCalls, mayHaveEffect } from '../history/inner-calls.ts';
import type { Operation, OperationType } from '../history/operation.ts';
import { ProcessNumbers } from '../history/process-numbers.ts';
import type { OperationResult, Invocation } from './workload.ts';

/** The history of a run, to which all of its clients add their operations. */
export abstract class OperationRecorder {
  readonly #slots: { operation: Operation }[] = [];
  #processes = 0;
  /** Called for each unknown outcome. */
  onUnknown: () => void = () => {};

  /** Nanoseconds since the run began. */
  abstract nowNs(): number;

  get size(): number {
    return this.#slots.length;
  }

  newProcess(): number {
    return this.#processes++;
  }

  /** Returns a function that ends the operation. Without that call, its outcome is unknown. */
  begin(operation: Operation): (end: Operation) => void {
    const slot = { operation };
    this.#slots.push(slot);
    return (end) => {
      slot.operation = end;
    };
  }

  /** The operations in the order of their calls. */
  history(): Operation[] {
    return this.#slots.map(({ operation }) => operation);
  }
}

/** Classifies a call's error; undefined if it is a programming error. */
export type FailureOf = (
  error: unknown,
) => { readonly type: Exclude<OperationType, 'ok'>; readonly error: string } | undefined;

const outcomeOfError: FailureOf = (error) => {
  if (!(error instanceof HoldfastError)) return undefined;
  return { type: error.outcome === 'unknown' ? 'info' : 'fail', error: error.code };
};

const rejectedLate = new WeakSet<Operation>();

/** Whether the cluster rejected the operation, or its last call after others had an effect. */
export function wasRejected(operation: Operation): boolean {
  return operation.type === 'fail' || rejectedLate.has(operation);
}

export class ClientRecord {
  readonly #recorder: OperationRecorder;
  readonly #node: string;
  readonly #failureOf: FailureOf;
  readonly #processes: ProcessNumbers;

  /** @param node the node that the client calls */
  constructor(recorder: OperationRecorder, node: string, failureOf: FailureOf = outcomeOfError) {
    this.#recorder = recorder;
    this.#node = node;
    this.#failureOf = failureOf;
    this.#processes = new ProcessNumbers(() => recorder.newProcess());
  }

  /** Runs `call` and records it as one operation; see `WorkloadContext.invoke`. */
  async invoke<T>(
    f: string,
    what: Invocation,
    call: () => Promise<T>,
    output?: (result: T) => OperationResult,
  ): Promise<T | undefined> {
    const recorder = this.#recorder;
    const process = this.#processes.begin();
    const begun = { process, f, ...what, call: recorder.nowNs(), node: this.#node };
    const open: Operation = { ...begun, return: null, type: 'info', output: null };
    const end = recorder.begin(keepInnerCalls(open, call));
    try {
      const result = await call();
      const response = output?.(result) ?? { output: null };
      end({ ...begun, return: recorder.nowNs(), type: 'ok', ...response });
      this.#processes.end(process, true);
      return result;
    } catch (thrown) {
      const failure = this.#failureOf(thrown);
      if (failure === undefined) throw thrown;
      const type = mayHaveEffect(call) ? 'info' : failure.type;
      const returned = type === 'info' ? null : recorder.nowNs();
      const ended = { ...open, return: returned, type, error: failure.error };
      if (failure.type === 'fail' && type === 'info') rejectedLate.add(ended);
      end(keepInnerCalls(ended, call));
      this.#processes.end(process, type !== 'info');
      if (failure.type === 'info') recorder.onUnknown();
      return undefined;
    }
  }

  /** Records an event that is not a call; see `WorkloadContext.note`. */
  note(f: string, what: Invocation & Partial<OperationResult>): void {
    const now = this.#recorder.nowNs();
    const { output = null, ...rest } = what;
    const seen = { process: this.#processes.current, f, ...rest, call: now, return: now };
    this.#recorder.begin({ ...seen, type: 'ok', output, node: this.#node });
  }
}
