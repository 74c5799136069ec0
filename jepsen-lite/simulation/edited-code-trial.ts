/**
 * The last test of a run: a follower is restarted with a machine whose `apply` was edited without a
 * new version. That node has to stop serving the machine, and other nodes keep working. From level
 * 5 on it also rejects reads of the registry, if its revisions may differ, and then fetches the
 * leader's state. At last the leader hands over to it, and it has to serve what the leader served.
 */
import { HoldfastError, supports } from '../../src/base/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import type { EditedCode } from '../workloads/workload.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import { unobserved } from './unobserved.ts';

/**
 * The most commands that the trial sends. One may not suffice, since the edited node cannot compare
 * results for commands that it receives in a snapshot.
 */
const COMMANDS = 40;
/** The pause between commands. It exceeds the leader's minimum interval between result digests. */
const PAUSE_MS = 300;
const REPAIR_PAUSES = 200;
const MAX_WAIT_TIMEOUTS = 1_000;
/** The log line of a run in which the trial ran and passed. */
export const NOTICED = 'stopped serving its edited machine';
const KEY = 'jepsen-lite/edited';

export async function tryEditedCode(
  cluster: SimulatedCluster,
  clients: ClientNetwork,
  code: EditedCode,
): Promise<void> {
  const { world, violations, configuration } = cluster;
  const leader = cluster.leader();
  const { voters = [] } = leader?.raft.status().membership ?? {};
  const isUp = (id: string): boolean => cluster.hosts.get(id)?.node?.isStarted === true;
  // With fewer voters the restart could make the edited node the leader.
  if (leader === undefined || voters.length < 3 || !voters.every(isUp)) return;
  if (violations.isOver || !supports(cluster.state.levelOf(leader.id), 'machineDigests')) return;
  const host = cluster.at(voters.find((id) => id !== leader.id)!);
  cluster.end(host.id, false);
  // Do not observe its machine, whose state is meant to differ.
  host.observers = { ...cluster.observersOf(host), machine: unobserved().machine };
  cluster.start(host.id, code.machines);

  const { electionTimeoutMs = 1_000 } = configuration.settings;
  let broken: string | undefined = 'the calls after its restart did not end';
  let isDone = false;
  const work = async (): Promise<void> => {
    const [atLeader, { registry }] = [clients.add([leader.id]), clients.add([host.id])];
    const mayQuarantine = supports(cluster.state.levelOf(leader.id), 'netDigests');
    broken = await brokenPromise(code, atLeader, registry, mayQuarantine);
    if (broken === undefined && mayQuarantine) {
      const isLed = (): boolean => cluster.leader() === leader && host.node?.isStarted === true;
      const handOver = (): Promise<void> => leader.raft.transfer(host.id);
      broken = await lostMachine(code, atLeader, registry, isLed, handOver);
    }
    isDone = true;
  };
  world.wake();
  void work();
  const deadline = world.now + MAX_WAIT_TIMEOUTS * electionTimeoutMs;
  await world.runUntil(deadline, () => isDone || violations.isOver);
  if (broken === undefined) world.logged(`${world.now.toFixed(1)} ${host.id} info ${NOTICED}`);
  if (broken === undefined || violations.isOver) return;
  violations.report('edited-code', `${host.id} runs an edited machine, and ${broken}`, [host.id]);
}

async function brokenPromise(
  code: EditedCode,
  { registry: atLeader, incarnation }: ReturnType<ClientNetwork['add']>,
  atEdited: RegistryClient,
  mayQuarantine: boolean,
): Promise<string | undefined> {
  for (let i = 0; i < COMMANDS; i++) {
    if ((await codeOf(code.propose(atLeader))) === 'wrong-version') {
      return 'the leader stopped serving the machine';
    }
    await new Promise<void>((resolve) => incarnation.setTimer(PAUSE_MS, resolve));
    if ((await codeOf(code.query(atEdited))) !== 'wrong-version') continue;
    const rejection = await codeOf(atEdited.get(KEY));
    if (rejection === undefined) return undefined;
    const isQuarantined = mayQuarantine && ['quarantined', 'wrong-version'].includes(rejection);
    if (isQuarantined && (await codeOf(atLeader.get(KEY))) === undefined) return undefined;
    if (i === COMMANDS - 1) return 'it stopped serving the registry';
  }
  return `it still serves that machine after ${COMMANDS} commands`;
}

/** The edited node has diverged. `isLed` is false once something else has changed the leader. */
async function lostMachine(
  code: EditedCode,
  { registry: atLeader, incarnation }: ReturnType<ClientNetwork['add']>,
  atEdited: RegistryClient,
  isLed: () => boolean,
  handOver: () => Promise<void>,
): Promise<string | undefined> {
  const pause = () => new Promise<void>((resolve) => incarnation.setTimer(PAUSE_MS, resolve));
  const isServed = async () => (await codeOf(code.query(atEdited))) === undefined;
  for (let i = 0; !(await isServed()); i++) {
    if (!isLed()) return undefined;
    if (i === REPAIR_PAUSES) return "it does not fetch the leader's state";
    await pause();
  }
  await codeOf(code.propose(atLeader));
  await pause();
  if (!isLed() || (await codeOf(handOver())) !== undefined) return undefined;
  return (await codeOf(code.query(atEdited))) === 'wrong-version'
    ? 'it was made the leader without the state'
    : undefined;
}

/** Resolves to the code of the error; undefined if the call succeeds. */
async function codeOf(call: Promise<unknown>): Promise<string | undefined> {
  try {
    await call;
    return undefined;
  } catch (error) {
    if (error instanceof HoldfastError) return error.code;
    throw error;
  }
}
