/** Connects the rules of jobs to the registry, which commits, measures and saves their state. */
import type { StateEntry } from '../base/index.ts';
import { State, type StateReader } from '../machine-state/state.ts';
import { resetSources } from '../machine-state/strings.ts';
import type { HostedJobs, JobsCall, MachineReader, QueueDetails } from '../registry/index.ts';
import type { QueuePermission, QueueUse, VoterView } from '../registry/index.ts';
import { execute } from './commands.ts';
import { requestAt } from './input.ts';
import { query, queueDetails } from './queries.ts';
import { Queues } from './queues.ts';
import { queueUse } from './retention.ts';
import { initialState, type JobsState } from './state.ts';

/** It has no digests: its rules change only with the cluster's level, like the registry's. */
export class JobsMachine implements HostedJobs {
  /** Undefined until it is needed, so that a cluster without jobs pays nothing for each write. */
  #created: State<JobsState> | undefined;
  readonly #heapBytes = (): number => this.heapBytes;

  get #state(): State<JobsState> {
    return (this.#created ??= new State(initialState));
  }

  get bytes(): number {
    return this.#created?.bytes ?? 0;
  }

  get heapBytes(): number {
    return this.#created?.heapBytes ?? 0;
  }

  get isUsed(): boolean {
    return (this.#created?.fields.counter ?? 0) > 0;
  }

  run(body: Uint8Array, call: JobsCall): Uint8Array {
    const state = this.#state;
    resetSources(0);
    state.begin();
    try {
      const queues = new Queues(state.fields, call, this.#heapBytes);
      const result = execute(queues, requestAt(call.level, body));
      queues.save();
      state.fields.counter ||= 1;
      state.check();
      return encode(result ?? null);
    } finally {
      state.end();
    }
  }

  query(body: Uint8Array, level: number, denial: QueuePermission): Uint8Array {
    const state = this.#created?.fields ?? initialState();
    return encode(query(state, requestAt(level, body), denial, level));
  }

  queues(level: number): readonly QueueDetails[] {
    return queueDetails(this.#state.fields, level);
  }

  use(maxBytes: number, freeBytes: number): readonly QueueUse[] {
    return queueUse(this.#state.fields, maxBytes - this.heapBytes, freeBytes);
  }

  due(isOpen: (session: number) => boolean, voters: () => VoterView): Uint8Array | undefined {
    const state = this.#created?.fields;
    if (state === undefined || state.workers.size === 0) return undefined;
    const now = voters();
    const isSame = JSON.stringify(now) === JSON.stringify(state.voters);
    if (isSame && Array.from(state.workers.keys()).every(isOpen)) return undefined;
    return encode({ type: 'sweep', ...now });
  }

  commit(): void {
    this.#state.commit();
  }

  rollBack(): void {
    this.#state.rollBack();
  }

  capture(): Iterable<Uint8Array> {
    return this.#state.snapshot();
  }

  entries(): Iterable<StateEntry> {
    return this.#state.entries();
  }

  reader(): MachineReader {
    let [state, reader]: [State<JobsState>?, StateReader?] = [];
    return {
      push: (chunk) => (reader ??= (state = new State(initialState)).reader()).push(chunk),
      finish: () => {
        reader?.finish()();
        return () => (this.#created = state);
      },
    };
  }
}

function encode(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}
