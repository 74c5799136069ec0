/** Runs the real `Service` and its shared store in a process of the simulated machine. */
import { AutoBackups } from '../../src/backups/index.ts';
import { NEWEST_LEVEL, type HoldfastError, type LogLevel } from '../../src/base/index.ts';
import { openOwn } from '../../src/client/link/own-endpoint.ts';
import { Leaderships } from '../../src/embed/leaderships.ts';
import type { NodeStop } from '../../src/embed/node-stop.ts';
import type { BackendEvents, OpenBackend } from '../../src/embed/backends/backend.ts';
import { openWithBackups } from '../../src/embed/backends/one-machine/local-backups.ts';
import { LocalStart } from '../../src/embed/backends/one-machine/local-start.ts';
import type { SealFile } from '../../src/embed/backends/one-machine/seal-file.ts';
import { Service } from '../../src/embed/service/service.ts';
import { openSharedStore } from '../../src/embed/backends/one-machine/shared-store.ts';
import type {
  SharedStoreHost,
  StoreLock,
  StoreNode,
} from '../../src/embed/backends/one-machine/shared-store.ts';
import { NodeLogger } from '../../src/node/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { replayingInto } from '../../src/server/lifecycle/wall-clock.ts';
import { registryOf } from '../replicas/backups/wiring.ts';
import { CLUSTER_NAME, registryApplication } from '../simulation/application.ts';
import { SimulatedNetwork } from '../simulation/network.ts';
import { SimulatedNode } from '../simulation/node.ts';
import type { ProgramThread } from '../simulation/programs/thread.ts';
import { simulatedStore } from '../simulation/stores.ts';
import { ignore, unobserved } from '../simulation/unobserved.ts';
import type { Machine } from './machine.ts';

const ID = 'local' as NodeId;
const ANY_PORT = '127.0.0.1:0';
/** With the default interval, a regular backup would often hide that a stop saves none. */
const BACKUP_EVERY_MS = 60_000;

export interface ProcessParts {
  readonly machine: Machine;
  readonly thread: ProgramThread;
  readonly pid: number;
  readonly log: (level: LogLevel, line: string) => void;
  readonly started: (stopper: NodeStop) => void;
}

export function sleep(thread: ProgramThread, ms: number): Promise<void> {
  return new Promise((resolve) => thread.setTimer(ms, resolve));
}

export function simulatedService(parts: ProcessParts): Service {
  const { machine, thread, log } = parts;
  const store: SharedStoreHost = {
    name: CLUSTER_NAME,
    path: machine.path,
    environment: thread,
    maxInFlight: 1_000,
    log,
    lock: () => lockStore(parts),
    startNode: () => startNode(parts),
    holder: () => machine.holder,
    dial: ({ address }, events, own) =>
      (own && openOwn(own, events, {})) ?? machine.dial(thread, address, events),
  };
  return new Service(
    CLUSTER_NAME,
    {},
    {
      environment: thread,
      timers: thread.timers,
      log: new NodeLogger({ log }),
      supervise: async (_backend, start) => parts.started((await start()).stopper),
      backend: () => ({
        mode: 'local',
        description: 'shares a simulated store',
        isEphemeral: false,
        stop: { handOverMs: undefined, stopTimeoutMs: undefined },
        open: (events) => open(parts, store, events),
      }),
    },
  );
}

function open(
  parts: ProcessParts,
  host: SharedStoreHost,
  events: BackendEvents,
): Promise<OpenBackend> {
  const { machine, thread } = parts;
  if (machine.storage === undefined) return openSharedStore(host, events);
  const storage = machine.storage.clientOf({ id: thread.name, incarnation: thread, clusterId: '' });
  const clusterName = CLUSTER_NAME;
  const settings = {
    clusterName,
    host: 'here',
    secrets: [],
    everyMs: BACKUP_EVERY_MS,
    maxGrowthBytes: Infinity,
  };
  const backups = new AutoBackups(storage, settings, thread, emptyRegistry);
  let running: StoreNode | undefined;
  const newMachine = () => replayingInto(emptyRegistry(), thread);
  const owner = { id: ID, address: ANY_PORT, clusterName, place: host.path, backups, newMachine };
  const stopNode = (): void => void running?.stop();
  const emptyState = () => emptyRegistry().snapshot();
  const seal: SealFile = { read: () => machine.seal, write: (next) => (machine.seal = next) };
  const options = { ...owner, restore: undefined, emptyState, seal, stopNode };
  const start = new LocalStart(options, thread);
  const startAfterGate = async (signal: AbortSignal): Promise<StoreNode> => {
    // Each start on a disk with data is a takeover, without downtime.
    await start.prepare(simulatedStore(machine.disk, thread, machine.world), 0, signal);
    machine.servedLast = thread;
    running = await startNode(parts, backups);
    return running;
  };
  const forFinal = { seal, hasServedLast: () => machine.servedLast === thread };
  return openWithBackups({ ...host, ...forFinal, startNode: startAfterGate }, events, backups);
}

const emptyRegistry = () => registryOf(registryApplication({}));

async function lockStore({ machine, thread, pid }: ProcessParts): Promise<StoreLock | undefined> {
  const systemCall = (): Promise<void> => sleep(thread, machine.dice.magnitude(0.1, 10));
  await systemCall();
  if (machine.lockedBy !== undefined) return undefined;
  machine.lockedBy = thread;
  thread.log('info', 'has locked the store');
  await systemCall();
  // The real lock tolerates a failure to remove the stale address.
  if (machine.dice.chance(0.8)) machine.holder = undefined;
  return {
    publish: async (node) => {
      const { clusterId, level } = node.status();
      if (level?.level !== NEWEST_LEVEL) {
        machine.violations.report('dates-run', `${thread.name} serves at a level without jobs`);
      }
      machine.holder = { name: CLUSTER_NAME, clusterId, address: node.address, pid, host: 'here' };
    },
    release: async () => {
      machine.holder = undefined;
      await systemCall();
      machine.lockedBy = undefined;
    },
  };
}

async function startNode(parts: ProcessParts, backups?: AutoBackups): Promise<StoreNode> {
  const { machine, thread } = parts;
  const isNew = !machine.disk.image.records.has('head');
  let end!: (why: HoldfastError | undefined) => void;
  const ended = new Promise<HoldfastError | undefined>((resolve) => (end = resolve));
  const node = createNode(parts, (error) => end(error as HoldfastError));
  const stopped = ended.then(async (why) => {
    if (why === undefined) await node.raft.saveForRestart();
    else machine.met('nodeFailed');
    await node.stop();
    node.closeChannels();
    machine.closeNodeOf(thread);
    return why;
  });
  while (!node.isStarted) {
    const why = await Promise.race([stopped, sleep(thread, 5)]);
    if (why) throw why;
  }
  backups?.attach({ node: node.raft, registry: registryOf(node.application) });
  const hosted: Partial<StoreNode> = {
    address: machine.listen(node),
    openOwn: node.openOwn,
    status: () => node.raft.status(),
    change: async () => {
      if (!isNew) machine.met('firstStartCutShort');
      await node.raft.changeMembership({ type: 'raiseLevel' }, { timeoutMs: 60_000 });
    },
    leading: new Leaderships(ID),
    stopped,
    stop: async () => {
      end(undefined);
      await stopped;
    },
  };
  return hosted as StoreNode;
}

function createNode(parts: ProcessParts, failed: (error: unknown) => void): SimulatedNode {
  const { world, disk } = parts.machine;
  // The node has no peers, so this network carries nothing.
  const network = new SimulatedNetwork(world, {
    minLatencyMs: 0,
    maxLatencyMs: 0,
    randomOf: () => world.random,
    retryMs: 150,
    noticeMs: 5_000,
    observer: {
      sent: (message) => ({ message, sentMs: world.now, receivedMs: null }),
      delivered: ignore,
      lost: ignore,
      repeated: ignore,
      rejected: ignore,
      acceptedDamage: ignore,
    },
  });
  return new SimulatedNode({
    id: ID,
    address: ANY_PORT,
    newestLevel: NEWEST_LEVEL,
    holdsLevel: false,
    peers: new Map([[ID, ANY_PORT]]),
    certificate: undefined,
    world,
    incarnation: parts.thread,
    network,
    store: simulatedStore(disk, parts.thread, world),
    settings: { snapshotEveryEntries: 200 },
    application: registryApplication({}),
    machine: unobserved().machine,
    traffic: network.options.observer,
    watching: (raft) => raft,
    restartEmpty: ignore,
    leaderChanged: ignore,
    failed,
  });
}
