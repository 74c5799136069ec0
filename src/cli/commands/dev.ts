/**
 * The command dev: a whole cluster on this machine, one process for each node, durable by default.
 */
import { join } from 'node:path';
import {
  DEFAULT_STOP_TIMEOUT_MS,
  HoldfastError,
  isAboutClosedPeer,
  isAboutStoppedPeers,
} from '../../base/index.ts';
import type { EndpointStatus, HoldfastClient } from '../../client/index.ts';
import { numberOption, type HoldfastCommand } from '../context.ts';
import { checkPortsFree } from '../dev/free-ports.ts';
import { NodeProcess } from '../dev/node-process.ts';
import { createScreen, type Screen } from '../dev/screen.ts';
import { EXIT, ExitError, usageError } from '../exit.ts';
import { parseStoreKind, storeIn, storeKindsIn, usualStoreKind } from '../store-choice.ts';

const MAX_NODES = 9;
const STATUS_INTERVAL_MS = 1000;
const MAX_PORT = 65_535;

interface DevFlags {
  readonly nodes: string;
  readonly store?: string;
  readonly data: string;
  readonly port: string;
}

/** The flags, with `store` resolved to the given or the default kind. */
interface RunFlags extends DevFlags {
  readonly store: string;
}

type Phase = 'starting' | 'ready' | 'stopping';

interface PlannedNode {
  readonly id: string;
  readonly endpoint: string;
}

function planNodes(flags: DevFlags): PlannedNode[] {
  const count = numberOption('--nodes', flags.nodes);
  if (count > MAX_NODES) throw usageError(`--nodes takes 1 to ${MAX_NODES}, not ${count}`);
  const port = numberOption('--port', flags.port);
  if (port + count - 1 > MAX_PORT)
    throw usageError(`--port ${port} leaves too few ports for ${count} nodes: give a lower one`);
  return Array.from({ length: count }, (_, i) => ({
    id: String.fromCharCode('a'.charCodeAt(0) + i),
    endpoint: `127.0.0.1:${port + i}`,
  }));
}

export function addDevCommand(program: HoldfastCommand): void {
  program
    .command('dev')
    .description('run a local cluster, one process per node; Ctrl-C stops all nodes')
    .option('--nodes <count>', 'how many nodes', '3')
    .option('--store <kind>', 'sqlite, level, file or memory (default: as for serve)')
    .option(
      '--data <directory>',
      'data directory, kept between runs, with a folder for each node',
      'data/dev',
    )
    .option('--port <port>', 'port of the first node; the others use the next ports', '7400')
    .examples('holdfast dev', 'holdfast dev --nodes 5 --store level --data data/five --port 7500')
    .configureHelp({ showGlobalOptions: false })
    .action(async (flags: DevFlags) => {
      const planned = planNodes(flags);
      const store =
        flags.store === undefined
          ? usualStoreKind(join(flags.data, planned[0]!.id))
          : parseStoreKind(flags.store);
      await checkPortsFree(planned.map(({ endpoint }) => endpoint));
      for (const { id } of planned) await checkUnprotected(join(flags.data, id));
      const screen = createScreen(process.stdout);
      const failure = await runCluster(planned, { ...flags, store }, screen);
      screen.close();
      if (failure !== undefined) throw new ExitError(EXIT.rejected, failure);
    });
}

/** The nodes are insecure, so they would serve protected data openly, and drop that protection. */
async function checkUnprotected(data: string): Promise<void> {
  for (const kind of storeKindsIn(data)) {
    const { protectionOfStore } = await import('../../embed/store-protection.ts');
    if ((await protectionOfStore(await storeIn(kind, data))) === undefined) continue;
    const fact = `the store in ${data} has run with a secret or TLS, and dev uses neither`;
    const remedy = 'Start it with `holdfast serve`, or give dev another --data';
    throw new HoldfastError('configuration-mismatch', `${fact}. ${remedy}`);
  }
}

/**
 * Runs the nodes until a signal stops them. If a node fails right after its start, stops all nodes
 * and resolves to the reason.
 */
async function runCluster(
  planned: readonly PlannedNode[],
  flags: RunFlags,
  screen: Screen,
): Promise<string | undefined> {
  const peers = planned.map(({ id, endpoint }) => `${id}=${endpoint}`).join(',');
  const { promise: ended, resolve: end } = Promise.withResolvers<string | undefined>();
  let phase: Phase = 'starting';
  const processes = planned.map(({ id, endpoint }, number) => {
    const nodeFlags = flags.store === 'memory' ? [] : ['--data', join(flags.data, id)];
    const args = ['--id', id, '--listen', endpoint, '--peers', peers, '--store', flags.store];
    return new NodeProcess({
      id,
      // These nodes are for trying things out, authentication among them.
      args: [...args, ...nodeFlags, '--insecure'],
      print: (line) => {
        if (!isExpected(phase, line)) screen.log({ id, number }, line);
      },
      gaveUp: end,
    });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => end(undefined));
  }
  screen.log(
    undefined,
    `starting ${planned.map(({ id }) => id).join(', ')}, with the ${storeOf(flags)}`,
  );
  for (const one of processes) one.start();
  const stopStatus = showStatus(planned, processes, screen, () => (phase = 'ready'));
  const failure = await ended;
  phase = 'stopping';
  screen.log(undefined, 'stopping');
  await Promise.all([stopStatus(), ...processes.map((one) => one.stop(DEFAULT_STOP_TIMEOUT_MS))]);
  return failure;
}

/** Whether a warning only says that the nodes do not all start or stop at the same moment. */
function isExpected(phase: Phase, line: string): boolean {
  if (phase === 'ready') return false;
  return phase === 'starting' ? isAboutClosedPeer(line) : isAboutStoppedPeers(line);
}

function storeOf({ store, data }: RunFlags): string {
  return store === 'memory' ? 'memory store: no data is persisted' : `${store} store in ${data}`;
}

/**
 * Polls all nodes for the status line, and prints how to connect once the cluster is ready. Returns
 * a function that stops the polling.
 */
function showStatus(
  planned: readonly PlannedNode[],
  processes: readonly NodeProcess[],
  screen: Screen,
  ready: () => void,
): () => Promise<void> {
  const endpoints = planned.map(({ endpoint }) => endpoint);
  let client: HoldfastClient | undefined;
  let announced = false;
  let stopped = false;
  const ask = async (): Promise<void> => {
    const { connect } = await import('../../client/index.ts');
    client ??= await connect({
      endpoints,
      name: 'holdfast dev',
      exactlyOnce: false,
      requestTimeout: STATUS_INTERVAL_MS,
    });
    const statuses = await client.status();
    if (stopped) return;
    const isUp = (_: unknown, i: number): boolean => processes[i]?.pid !== undefined;
    const leads = statuses.some(({ status }) => status?.role === 'leader');
    if (!announced && leads && statuses.every(isUp)) {
      announced = true;
      ready();
      for (const line of bannerLines(endpoints)) screen.log(undefined, line);
    }
    screen.status(statusLine(statuses, processes));
  };
  let asking: Promise<void> | undefined;
  const timer = setInterval(() => {
    // Ignore errors, which are normal at startup and after a node failure. The next tick retries.
    asking ??= ask()
      .catch(() => undefined)
      .finally(() => (asking = undefined));
  }, STATUS_INTERVAL_MS);
  return async () => {
    stopped = true;
    clearInterval(timer);
    await asking;
    await client?.close();
  };
}

function bannerLines(endpoints: readonly string[]): string[] {
  const list = endpoints.join(',');
  return [
    '',
    `The cluster is ready: ${list}`,
    `See it live in a browser: http://${endpoints[0]}`,
    `In another terminal, in ${process.cwd()}:`,
    `  export HOLDFAST_ENDPOINTS=${list}`,
    '  npx holdfast put greeting hello && npx holdfast get greeting',
    '  npx holdfast lock jobs/nightly -- echo "only one at a time"',
    'Ctrl-C stops all nodes. Kill one by its pid below (kill -9) to see the others continue.',
    '',
  ];
}

function statusLine(
  statuses: readonly EndpointStatus[],
  processes: readonly NodeProcess[],
): string {
  const nodes = statuses.map(({ status }, i) => {
    const id = processes[i]?.id ?? '?';
    const pid = processes[i]?.pid;
    const process = pid === undefined ? 'down' : `pid ${pid}`;
    return `${id} ${status?.role ?? 'unreachable'} (${process})`;
  });
  const reachable = statuses.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const term = Math.max(0, ...reachable.map((status) => status.term));
  const revision = Math.max(0, ...reachable.map((status) => status.revision));
  return `${nodes.join(' · ')} · term ${term} · revision ${revision}`;
}
