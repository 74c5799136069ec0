/**
 * Records the nodes' calls to one state machine that the registry hosts, for `HostedReplica` to
 * replay.
 */
import type { AppliedCommand } from '../../src/node/index.ts';
import type {
  Caller,
  HostedMachine,
  MachineCall,
  MachineReader,
} from '../../src/registry/index.ts';
import type { KeyView } from '../../src/registry/schema/types.ts';
import { callWith, HostedReplica } from './hosted-replica.ts';
import type { RecordedContext, RegistryCall, RegistryResponse } from './hosted-replica.ts';
import { SeenMachines } from './seen-machines.ts';

/** A command whose changes are neither committed nor rolled back yet. */
interface OpenCommand {
  readonly command: Uint8Array;
  readonly context: RecordedContext;
  result?: Uint8Array;
}

/** Observes the commands of a machine on all nodes. */
export interface HostedObserver {
  ran(caller: Caller): void;
  returned(caller: Caller): void;
  /** A command has called the registry, for example to set a timer. */
  called(name: RegistryCall, given: readonly unknown[]): void;
  threw(error: unknown, caller: Caller): void;
  /** A node has started with the migrations to these versions. */
  hasMigrations(versions: readonly number[]): void;
  migrates(from: number, to: number): void;
}

export class HostedLog {
  readonly seen: SeenMachines = new SeenMachines();
  /**
   * For each node, the log index of its last applied command. Absent from a restore until the next
   * command.
   */
  readonly positions: Map<string, number> = new Map();
  /** The number of commands that had an effect. */
  kept = 0;
  readonly #commands = new Map<string, AppliedCommand>();
  readonly #observer: HostedObserver;
  #lastIndex = 0;

  constructor(observer: HostedObserver) {
    this.#observer = observer;
  }

  /**
   * The recorded commands. They are in log order, since each is recorded when the first node
   * applies it.
   */
  get commands(): readonly AppliedCommand[] {
    return [...this.#commands.values()];
  }

  /** Wraps `hosted` in a proxy that records this node's calls. */
  recorded(node: string, hosted: HostedMachine): HostedMachine {
    this.seen.started(node, new HostedReplica(hosted));
    this.positions.set(node, 0);
    this.#observer.hasMigrations(hosted.migrations ?? []);
    const open: OpenCommand[] = [];
    const end = (isKept: boolean): void => {
      for (const command of open.splice(0)) this.#add(node, command, isKept);
    };
    const recording: Partial<HostedMachine> = {
      run: (body, call) => run(hosted, body, call, open, this.#observer),
      migrate: (from, to, level) => {
        this.#observer.migrates(from, to);
        open.push(this.#migration(from, to, level));
        return hosted.migrate!(from, to, level);
      },
      commit: () => {
        hosted.commit();
        end(true);
      },
      rollBack: () => {
        hosted.rollBack();
        end(false);
      },
      reader: (): MachineReader => {
        this.positions.delete(node);
        return hosted.reader();
      },
    };
    return new Proxy(hosted, {
      get: (target, key): unknown => {
        const found: unknown = Reflect.get(key in recording ? recording : target, key);
        return typeof found === 'function' ? found.bind(target) : found;
      },
    });
  }

  /**
   * Describes a migration as a command. It has no log index, so it gets a fractional one between
   * its neighbours.
   */
  #migration(migratesFrom: number, version: number, level: number): OpenCommand {
    const context = { index: this.#lastIndex + 0.5, term: 0, time: 0, isKept: false };
    const command = Buffer.from(`the migration to version ${version}`);
    return { command, context: { ...context, migratesFrom, version, level } };
  }

  #add(node: string, { command, context, result }: OpenCommand, isKept: boolean): void {
    const { index, time } = context;
    const when = 'facts' in context ? `${index} ${time}` : '';
    const key = `${isKept} ${when} ${Buffer.from(command).toString('latin1')}`;
    const known = this.#commands.get(key);
    if (known === undefined) {
      const recorded: RecordedContext = { ...context, isKept };
      this.#commands.set(key, { command, context: recorded });
    }
    if (!isKept) return;
    this.positions.set(node, known?.context.index ?? index);
    if (result === undefined) return;
    this.seen.onResult(node, index, result);
    if (known !== undefined) return;
    this.kept += 1;
    this.#lastIndex = index;
  }
}

function run(
  hosted: HostedMachine,
  body: Uint8Array,
  call: MachineCall,
  open: OpenCommand[],
  observer: HostedObserver,
): Uint8Array {
  const { index, term, time, date, caller, version, level, session } = call;
  const facts = { index, term, time, date, caller, version, level, session };
  const responses: RegistryResponse[] = [];
  const context = { index, term, time, version, facts, responses, isKept: false };
  const command: OpenCommand = { command: Uint8Array.from(body), context };
  open.push(command);
  const respond = (to: RegistryCall, given: readonly unknown[]): unknown => {
    try {
      const value: unknown = Reflect.apply(call[to], call, given);
      observer.called(to, given);
      responses.push({ to, value: to === 'find' ? copyOf(value as KeyView) : value });
      return value;
    } catch (error) {
      responses.push({ to, error });
      throw error;
    }
  };
  observer.ran(caller);
  try {
    command.result = hosted.run(body, callWith(facts, respond));
    observer.returned(caller);
  } catch (error) {
    observer.threw(error, caller);
    throw error;
  }
  return command.result;
}

/** Copies the view, since the registry reuses its record objects. */
function copyOf({ record, lock }: KeyView): KeyView {
  if (record === undefined) return { record, lock: lock && { ...lock } };
  const { key, createRevision, modRevision, version, session, expiresAt, node, time } = record;
  const copy = { key, createRevision, modRevision, version, session, expiresAt, node, time };
  return { record: { ...copy, value: Uint8Array.from(record.value) }, lock: lock && { ...lock } };
}
