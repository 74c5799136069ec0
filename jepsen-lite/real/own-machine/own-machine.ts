/** The parts of a run on real processes that differ when the nodes have a user's state machine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Registry } from '../../../src/client/index.ts';
import type { MachineCalls, MachineContext } from '../../user/machine-client.ts';
import type { MachineModule } from '../../user/machine-test.ts';
import { explainRun, violationByRepetition } from '../../explain/explain-run.ts';
import type { RunRecord } from '../../simulation/run-record.ts';
import type { RealOptions } from '../options.ts';
import type { ProcessCluster, ProcessClusterOptions } from '../process-cluster.ts';
import { RecordingContext, type ContextParts } from '../recorder.ts';
import { isStoreModule } from '../store-module.ts';
import { RpcAccess } from './rpc-access.ts';
import type { RpcResponse, RpcOpened } from './node-rpc.ts';
import type { MachineNote } from './machine-notes.ts';
import { RpcClient } from './rpc-client.ts';
import { RunNotes } from './run-notes.ts';

const NODE_MAIN = fileURLToPath(new URL('./node-main.js', import.meta.url));

const cliOf = (): string => NODE_MAIN;

interface ProgramRun {
  readonly own: OwnMachine | undefined;
  /** Whether the node starts with the earlier version of the code now. */
  startsEarlier(id: string): boolean;
}

/** The program that nodes with state machines or a user's store run instead of `holdfast serve`. */
export function programOf(
  { machine, besides, workload, store }: RealOptions,
  run: () => ProgramRun | undefined,
): Pick<ProcessClusterOptions, 'cliOf' | 'argumentsOf' | 'onMessage'> {
  const version = (id: string): string[] => (run()?.startsEarlier(id) ? ['--earlier'] : []);
  if (machine !== undefined) {
    return {
      cliOf,
      argumentsOf: (id) => ['--machine', machine.file, ...version(id)],
      onMessage: (id, message) => run()?.own?.received(id, message),
    };
  }
  if (besides !== undefined) {
    return { cliOf, argumentsOf: (id) => ['--besides', besides.file, ...version(id)] };
  }
  const { name, machines } = workload();
  if (machines === undefined && !isStoreModule(store)) return {};
  return { cliOf, argumentsOf: () => ['--workload', name] };
}

export interface OwnMachineParts {
  readonly cluster: ProcessCluster;
  readonly initialMembers: readonly string[];
  readonly now: () => number;
  /** Whether all nodes run the newest version of the user's code. */
  readonly isUpgraded: () => boolean;
}

/** The faults that a run with a user's state machine omits, since they need the registry. */
export const NOT_FOR_MACHINES: readonly string[] = [
  'pauses and lost connections of clients (yours call nodes in their processes)',
  'a full memory for the state (only the registry limits it)',
];

/** How long a node may take to send its state. */
const STATE_MS = 10_000;

const NO_REGISTRY = 'nodes with a state machine of their own have no registry';
const NEVER = new Promise<never>(() => {});

export class OwnMachine {
  readonly access: RpcAccess;
  readonly #module: MachineModule;
  readonly #parts: OwnMachineParts;
  readonly #rpc: RpcClient;
  readonly #notes = new RunNotes();
  #isOver = false;

  constructor(module: MachineModule, parts: OwnMachineParts) {
    const { cluster, isUpgraded } = parts;
    this.#module = module;
    this.#parts = parts;
    this.#rpc = new RpcClient(cluster);
    this.access = new RpcAccess({ rpc: this.#rpc, ids: cluster.ids, isUpgraded });
  }

  /** Must be called with each message of a node's process. */
  received(id: string, message: unknown): void {
    const received = message as RpcOpened | RpcResponse | MachineNote;
    if (received.type === 'opened' || received.type === 'answer') this.#rpc.received(id, received);
    else this.#notes.received(id, received, this.#parts.now());
  }

  /**
   * Collects the nodes' states for the explanation. Call it after a violation, while the nodes
   * still run.
   */
  async inspectStates(): Promise<void> {
    await this.#notes.inspectStates(this.#parts.initialMembers, (id) => {
      return this.#rpc.ask(id, { timeoutMs: STATE_MS, outcome: 'not-applied' }, 'state');
    });
  }

  /** Returns the record with the findings from replaying its commands. */
  async explained(record: RunRecord): Promise<RunRecord> {
    const evidence = this.#notes.evidence(this.#module);
    const known = record.violation;
    const violation =
      known === undefined
        ? await violationByRepetition(record, evidence)
        : { ...known, explanations: await explainRun(record, evidence) };
    return violation === undefined ? record : { ...record, violation };
  }

  /** Must be called when a process has ended. */
  exited(id: string): void {
    this.#rpc.ended(id);
    this.#notes.ended(id);
  }

  /** @param timeoutMs how long a call waits for its result */
  context(
    parts: Omit<ContextParts, 'client'>,
    timeoutMs: number,
  ): MachineContext & RecordingContext {
    const { initialMembers } = this.#parts;
    const rpc = this.#rpc;
    const client: ContextParts['client'] = {
      get registry(): Registry {
        throw new Error(NO_REGISTRY);
      },
      machine: () => {
        throw new Error(NO_REGISTRY);
      },
      pause: (ms) => (this.#isOver ? NEVER : sleep(ms)),
    };
    return new RpcContext(
      { ...parts, client },
      {
        nodes: () => initialMembers,
        propose: (id, command) => {
          return rpc.ask(id, { timeoutMs, outcome: 'unknown' }, 'propose', command, timeoutMs);
        },
        query: (id, request, consistency) => {
          const options = { timeoutMs, outcome: 'not-applied' } as const;
          return rpc.ask(id, options, 'query', request, consistency, timeoutMs);
        },
      },
    );
  }

  /**
   * Leaves all further calls and pauses of clients pending forever, which stops a workload that
   * loops endlessly.
   */
  end(): void {
    this.#isOver = true;
    this.#rpc.end();
  }
}

class RpcContext extends RecordingContext implements MachineContext {
  readonly calls: MachineCalls;

  constructor(parts: ContextParts, calls: MachineCalls) {
    super(parts);
    this.calls = calls;
  }
}
