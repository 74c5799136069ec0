/**
 * Counters outside the cluster that locks guard. The parent process keeps them, since the holders
 * are in several processes, and records the accesses in order.
 */
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import type { Recorder } from '../../jepsen-lite/real/recorder.ts';
import { GuardedCounter } from '../../jepsen-lite/workloads/guarded-counter.ts';
import type { Access } from './client-messages.ts';

export class GuardedResource {
  readonly #recorder: Recorder;
  readonly #process: number;
  readonly #counters = new Map<string, GuardedCounter>();

  constructor(recorder: Recorder) {
    this.#recorder = recorder;
    this.#process = recorder.newProcess();
  }

  /** Returns the value of a read (null for a stale token), or whether a write was accepted. */
  access({ key, token, change }: Access): number | boolean | null {
    const counter = this.#counters.get(key) ?? new GuardedCounter(true);
    this.#counters.set(key, counter);
    if (change === undefined) {
      const value = counter.read(token) ?? null;
      this.#note('guarded-read', key, { token }, { accepted: value !== null, value });
      return value;
    }
    const accepted = counter.write(token, change.to);
    this.#note('guarded-write', key, { token, ...change }, accepted);
    return accepted;
  }

  #note(f: string, key: string, value: unknown, output: unknown): void {
    const now = this.#recorder.nowNs();
    const note: Operation = {
      process: this.#process,
      f,
      key,
      value,
      call: now,
      return: now,
      type: 'ok',
      output,
    };
    this.#recorder.begin(note);
  }
}
