/**
 * The process of a node with state machines or a user's store. It takes the arguments that a
 * `ProcessCluster` gives to `holdfast serve`, and these:
 * - `--store FILE`: use the store of that module;
 * - `--machine FILE`: run the state machine of a user's test, which the harness calls over IPC;
 * - `--workload NAME`: run that workload's machines alongside the registry;
 * - `--besides FILE`: run those of a user's test alongside the registry;
 * - `--earlier`: use the earlier version of the test's code.
 */
import { parseArgs } from 'node:util';
import { HoldfastError, messageOf } from '../../../src/base/index.ts';
import { errorLine } from '../../../src/cli/exit.ts';
import { parseSettings } from '../../../src/cli/node-settings.ts';
import { parsePeers } from '../../../src/cli/peers.ts';
import { parseStoreKind } from '../../../src/cli/store-choice.ts';
import { tuneCollector } from '../../../src/cli/v8-options.ts';
import {
  Holdfast,
  type HoldfastNode,
  type LogLevel,
  type RegistryNodeOptions,
  type StateMachineNode,
} from '../../../src/index.ts';
import type { ClusterTest } from '../../user/cluster-test.ts';
import { importTest } from '../../user/import-test.ts';
import type { MachineTest } from '../../user/machine-test.ts';
import { createChosenStore, isStoreModule } from '../store-module.ts';
import { NotedMachine, type MachineNote } from './machine-notes.ts';
import type { RpcResponse, RpcCall, RpcOpened, NodeRpc } from './node-rpc.ts';

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  allowPositionals: true,
  options: {
    id: text,
    listen: text,
    peers: text,
    join: { type: 'boolean', default: false },
    cluster: text,
    store: text,
    data: text,
    set: { type: 'string', multiple: true, default: [] },
    etcd: text,
    insecure: { type: 'boolean', default: false },
    'hold-level': { type: 'boolean', default: false },
    machine: text,
    workload: text,
    besides: text,
    earlier: { type: 'boolean', default: false },
  },
});

function methodsOf(node: StateMachineNode, noted: NotedMachine): NodeRpc {
  return {
    propose: (command, timeout) => node.propose(command, { timeout }),
    query: (request, consistency, timeout) => node.query(request, { consistency, timeout }),
    status: async () => {
      const { id, address, role, term, machine, ...rest } = node.status();
      const { commitIndex, appliedIndex, snapshotIndex, lastIndex, storeId, clusterId } = rest;
      const indexes = { commitIndex, appliedIndex, snapshotIndex, lastIndex };
      const members = node.members();
      const identity = { id, address, role, term, storeId, clusterId };
      return { ...identity, ...indexes, members, machine };
    },
    verify: (timeout) => node.verify({ timeout }),
    state: () => noted.stateAt(node.status().appliedIndex),
    transfer: (to) => node.transfer(to),
    addMember: (id, address) => node.addMember({ id, address }),
    promote: (id) => node.promote(id),
    demote: (id) => node.demote(id),
    removeMember: (id) => node.removeMember(id),
  };
}

async function responseTo(
  methods: NodeRpc,
  { number, name, given }: RpcCall,
): Promise<RpcResponse> {
  try {
    return { type: 'answer', number, result: await Reflect.apply(methods[name], methods, given) };
  } catch (error) {
    const known = error instanceof HoldfastError ? error : undefined;
    const { code = 'internal', outcome = 'unknown' } = known ?? {};
    return { type: 'answer', number, error: { code, message: messageOf(error), outcome } };
  }
}

function send(message: RpcOpened | RpcResponse | MachineNote): void {
  process.send?.(message);
}

function serveRpc(methods: NodeRpc): void {
  process.on('message', (message: RpcCall) => {
    // `child-preload.ts` handles all other message types.
    if (message.type === 'call') void responseTo(methods, message).then(send);
  });
  send({ type: 'opened' });
}

/**
 * Prints the error as one line, since the harness keeps only the last lines of output, and exits.
 */
function fail(error: unknown): never {
  const isKnown = error instanceof HoldfastError || !(error instanceof Error);
  const line = isKnown ? errorLine(error) : (error.stack ?? '').replaceAll(/\s*\n\s*/g, ' ');
  process.stderr.write(`${line}\n`);
  process.exit(1);
}

async function start(): Promise<StateMachineNode | HoldfastNode> {
  tuneCollector();
  const { id, listen, cluster: clusterName, workload, besides, peers, store, data } = values;
  const options = {
    id,
    listen,
    peers: values.join ? {} : parsePeers(peers),
    store: await createChosenStore(isStoreModule(store) ? store : parseStoreKind(store), data),
    clusterName,
    settings: parseSettings(values.set),
    log: (level: LogLevel, line: string): void => {
      if (level !== 'debug') process.stdout.write(`${new Date().toISOString()} ${level} ${line}\n`);
    },
  };
  if (besides !== '') {
    const test = await importTest<ClusterTest>(besides);
    const { machines, onStart } = (values.earlier ? test.earlier : undefined) ?? test;
    const node = await Holdfast.start({ ...options, machines });
    Promise.resolve(onStart?.(node)).catch(fail);
    return node;
  }
  if (workload === '') return await startOwnMachine(options);
  const { workloads } = await import('../../workloads/index.ts');
  const { machines = {} } = workloads[workload]!();
  const { 'hold-level': holdLevel, etcd, insecure } = values;
  return await Holdfast.start({ ...options, machines, holdLevel, insecure, etcd: etcd === 'on' });
}

async function startOwnMachine(options: RegistryNodeOptions): Promise<StateMachineNode> {
  const { machine, earlier } = values;
  const test = await importTest<MachineTest>(machine);
  const { stateMachine, onStart } = (earlier ? test.earlier : undefined) ?? test;
  const own = stateMachine();
  const noted = new NotedMachine(own, send);
  const node = await Holdfast.start({ ...options, stateMachine: own });
  serveRpc(methodsOf(node, noted));
  // Not awaited: `onStart` may return the promise of `effects`, pending while the node runs.
  Promise.resolve(onStart?.(node)).catch(fail);
  return node;
}

process.on('uncaughtException', fail);
const asked = new Promise<'asked'>((resolve) => {
  const stop = (): void => resolve('asked');
  for (const event of ['SIGTERM', 'SIGINT', 'disconnect'] as const) process.once(event, stop);
});
const starting = start();
const first = await Promise.race([starting, asked]).catch(fail);
// A node that still waits for its peers has no work to finish.
if (first === 'asked') process.exit(0);
const why = await Promise.race([first.stopped, asked]);
if (why instanceof HoldfastError) fail(why);
await first.stop();
process.exit(0);
