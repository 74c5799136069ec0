import { HoldfastError, utf8ToByteString } from '../../base/index.ts';
import { resultOf } from '../calls/results.ts';
import type { Applied, RegistryCalls } from '../calls/registry-calls.ts';
import type { MachineCommand, RegistryCommand } from '../../registry/schema/index.ts';
import { machineOperation } from '../transactions/operations.ts';
import { consistencyOf, wholeNumber } from '../values/arguments.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions, WriteOptions } from '../api/keys.ts';
import type { MachineWatch, MachineWatchOptions } from '../api/machine-events.ts';
import type {
  MachineAnswer,
  RawMachineCommand,
  NamedMachine,
  RawMachine,
  RawWork,
  RawWorkOptions,
} from '../api/machines.ts';
import type { Operation } from '../api/transactions.ts';
import { watchMachine } from './machine-watch.ts';
import { readWork } from './machine-work.ts';

/** @throws HoldfastError `invalid-argument` for a definition without a name */
export function machineCalls<Calls>(calls: RegistryCalls, definition: NamedMachine<Calls>): Calls {
  if (typeof definition?.callsOver !== 'function') {
    throw new HoldfastError('invalid-argument', '`machine` takes what defineStateMachine returned');
  }
  if (definition.name === undefined) {
    const remedy = 'give it one: defineStateMachine({ name, ... })';
    throw new HoldfastError('invalid-argument', `the state machine has no name: ${remedy}`);
  }
  return definition.callsOver(new NetworkMachine(calls, definition.name));
}

/** Sends the requests of one machine as commands and queries of the registry. */
class NetworkMachine implements RawMachine {
  readonly #calls: RegistryCalls;
  readonly #name: string;

  constructor(calls: RegistryCalls, name: string) {
    this.#calls = calls;
    this.#name = utf8ToByteString(name);
  }

  #command({ needs, body }: RawMachineCommand): MachineCommand {
    return { type: 'machine', machine: this.#name, needs, body };
  }

  operation(command: RawMachineCommand): Operation<Uint8Array> {
    return machineOperation(this.#command(command));
  }

  propose(request: RawMachineCommand, options: WriteOptions = {}): Promise<MachineAnswer> {
    try {
      const command = this.#command(request);
      const deadline = this.#calls.deadline(options, 'write');
      return this.#calls.proposeFor(command, options.session, deadline, false, resultIn);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  query(body: Uint8Array, options: ReadOptions = {}): Promise<MachineAnswer> {
    try {
      const query = { type: 'machine', machine: this.#name, body } as const;
      const deadline = this.#calls.deadline(options, 'read');
      return this.#calls.queryFor(query, consistencyOf(options), deadline, (result) =>
        resultOf(result, 'machine'),
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  watch(options: MachineWatchOptions = {}): MachineWatch {
    return watchMachine(this.#calls, this.#name, options);
  }

  work(kind: 'timers' | 'deadLetters', options: RawWorkOptions = {}): AsyncIterable<RawWork> {
    return readWork(this.#calls, this.#name, kind, options);
  }

  async accept(options?: CallOptions, revision = 0): Promise<void> {
    const raise = wholeNumber(revision, 'revision') > 0 && { revision };
    const command = { type: 'acceptMachine', machine: this.#name, ...raise } as const;
    const deadline = this.#calls.deadline(options, 'call');
    const propose = async (one: RegistryCommand): Promise<number> =>
      resultOf((await this.#calls.propose(one, undefined, deadline, false)).result, 'done')
        .revision;
    for (let reached = -1; reached < revision;) {
      // A leader that may lack revisions of an earlier one demands a revision from the date.
      reached = await propose(command).catch((error: HoldfastError) => {
        if (error.code !== 'invalid-argument') throw error;
        return propose({ ...command, revision: 'date' });
      });
    }
    // Make the connected node catch up, by a linearizable read. A follower may return the result of
    // `acceptMachine` before it has applied that command, and would then reject the next call.
    await this.#calls.revision(options ?? {});
  }
}

function resultIn({ result }: Applied): MachineAnswer {
  return resultOf(result, 'machine');
}
