/** The command serve: one node in this process, until it is asked to stop. */
import { hostname } from 'node:os';
import type { Command } from 'commander';
import { HoldfastError } from '../../base/index.ts';
import type { HoldfastNode } from '../../index.ts';
import { readAdmin, restoreAdmin } from '../logins/admin-file.ts';
import { watchCertificates } from '../logins/certificate-watch.ts';
import { withServeFlags } from '../config/flags.ts';
import type { Config } from '../config/load.ts';
import { makeDirectory } from '../../log-store/directory.ts';
import { EXIT, exitCodeOf, exitCodeOfSignal, withExitCode } from '../exit.ts';
import { examples } from '../help.ts';
import { loadMachines, startMachines } from '../machines/machines-file.ts';
import { NodeLog } from '../node-log.ts';
import { listenForStop, type StopRequest } from '../stop-request.ts';
import { checkDataAreInside, checkHasData, loadDriver, type DurableKind } from '../store-choice.ts';
import { errorWithFileNames, tlsFiles, withFileNames } from '../logins/tls-files.ts';
import { tuneCollector } from '../v8-options.ts';
import type { HoldfastCommand } from '../context.ts';

const SERVE_HELP = `
Each flag can also be set by an environment variable, or a line of the --config file: --log-level
warn is HOLDFAST_LOG_LEVEL=warn and \`log-level: warn\`, and --set tickMs=20 is HOLDFAST_TICK_MS=20
and \`tickMs: 20\`. Flags override variables, and variables override the file.
\`holdfast config\` shows the effective settings.

Without --store a node uses the kind of store that it finds in --data. New data are kept in SQLite
if better-sqlite3 is installed, and otherwise in files, which need no driver.

Without --peers and --join the node forms a single-node cluster. A cluster bootstraps only once all
its initial members have connected to each other; afterwards a majority is enough.

On SIGTERM a node transfers leadership, and saves its state if that shortens its next start. Set
stopTimeoutMs to the time that its supervisor waits: --set stopTimeoutMs=30000. A second signal
stops it immediately.

With --discover, instead of --id and --peers, the process is one of many identical replicas, which
decide automatically which of them vote and which hold the data. At the first deploy they wait for
\`holdfast init\`: see docs/operators/how-to/deploy-replicas.md. On SIGTERM a replica waits up to
--hand-over for other replicas to copy its data. A second signal stops it immediately.

The --machines file has \`export const machines = { orders }\`, where each value comes from
defineStateMachine. If it exports a function \`start\`, that is called with the running node, so
that it can register effect handlers. Start every node with the same file.

With HOLDFAST_SECRET or --secret-file the port is encrypted, and admits only nodes and clients with
that secret: see docs/operators/how-to/secret.md. Beyond loopback a node starts only with a secret,
--tls-ca or --insecure.

With --tls-cert and --tls-key the port accepts TLS only; with --tls-ca as well, peers and clients
need a certificate from that CA. Start every node this way. --peer-certificates says which of these
certificates may join as a node:
  id       one that names the node's --id; the default if this node's certificate does
  address  one that names the host of the node's address in the membership; the default otherwise
  any      all, even those of clients
A node with another certificate needs a --token from \`holdfast member token\`.
${examples(
  '# in three terminals, or on three machines:',
  'P=a=127.0.0.1:7400,b=127.0.0.1:7401,c=127.0.0.1:7402',
  'holdfast serve --id a --listen 127.0.0.1:7400 --peers $P --data data/a',
  'holdfast serve --id b --listen 127.0.0.1:7401 --peers $P --data data/b',
  'holdfast serve --id c --listen 127.0.0.1:7402 --peers $P --data data/c',
  '# the same line in every replica:',
  'holdfast serve --discover dns:holdfast.prod.svc:7400 --data /data',
)}`;

export function addServeCommand(program: HoldfastCommand): void {
  withServeFlags(program.command('serve').description('run one node of a cluster in this process'))
    .notes(SERVE_HELP)
    .configureHelp({ showGlobalOptions: false })
    .action(async (_flags: object, command: Command) => {
      const stopRequest = listenForStop();
      try {
        tuneCollector();
        // Imported lazily, since it loads the node.
        const { loadConfig } = await import('../config/load.ts');
        const config = await loadConfig(command);
        const {
          id = hostname(),
          discover,
          'log-format': format,
          'log-level': level,
        } = config.values;
        // Print errors as JSON too, since containers merge stderr into the same log.
        if (format === 'json') program.setOptionValue('writeOut', 'json');
        const log = new NodeLog(process.stdout, { node: id, format, level });
        const starting =
          discover === undefined
            ? Promise.race([startNode(config, log), stopRequest.asked])
            : startReplica(config, log, stopRequest);
        const node = await starting.catch((error: unknown) => {
          throw errorWithFileNames(error, tlsFiles(config.values));
        });
        // A node that is still waiting for its peers has no work to finish, so it exits at once.
        if (typeof node === 'string') process.exit(EXIT.ok);
        if (discover === undefined) dieWhenAskedAgain(stopRequest);
        await stopWhen(stopRequest, node);
      } finally {
        stopRequest.end();
      }
    });
}

/**
 * Starts a replica. If a stop request ends the start, resolves to the request's reason instead. A
 * replica may hold data before it is ready, so even a stop during its start hands the data over.
 */
async function startReplica(
  config: Config,
  log: NodeLog,
  stopRequest: StopRequest,
): Promise<HoldfastNode | string> {
  const askedAgain = stopRequest.askedAgain();
  const { signal } = stopRequest;
  try {
    const node = await Promise.race([startNode(config, log, signal), askedAgain]);
    if (typeof node !== 'string') void askedAgain.then(() => node.stop({ handOver: 0 }));
    return node;
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'aborted') return await stopRequest.asked;
    throw error;
  }
}

async function startNode(
  { values, given, notices }: Config,
  log: NodeLog,
  signal?: AbortSignal,
): Promise<HoldfastNode> {
  const { data, store: kind } = values;
  for (const notice of notices) log.note('warn', notice);
  checkHasData(values);
  const { checkOptions, secretOption, startOptions, tlsOptions } =
    await import('../config/start-options.ts');
  const file = values.machines === undefined ? undefined : await loadMachines(values.machines);
  const machines = file === undefined ? {} : { machines: file.machines };
  const access = { ...secretOption(given), ...(await tlsOptions(values)) };
  const options = { ...startOptions(values), ...access, ...machines };
  const adminFile = values['admin-file'];
  const admin = adminFile === undefined ? undefined : await readAdmin(adminFile);
  // Validate first, so that invalid options leave no data directory behind.
  checkOptions(options, given);
  const { Holdfast, MemoryLogStore } = await import('../../index.ts');
  if (kind !== 'memory') await prepareDirectory(data!, kind, values['may-lose-data'] === true);
  const node = await Holdfast.start({
    ...options,
    store: kind === 'memory' ? new MemoryLogStore() : kind,
    data: data === '' ? '.' : data,
    log: (level, line) =>
      log.write(level, line.startsWith('tls.') ? withFileNames(line, tlsFiles(values)) : line),
    ...(signal && { signal }),
  });
  log.node = node.id;
  node.log('info', `${node.id} serves ${values.listen ?? node.address} from ${kind}`);
  if (options.tls !== undefined) watchCertificates(node, tlsFiles(values), options.tls);
  if (admin !== undefined) void restoreAdmin(node, admin);
  if (file !== undefined) void startMachines(file, node);
  return node;
}

async function prepareDirectory(
  data: string,
  kind: DurableKind,
  mayLoseData: boolean,
): Promise<void> {
  await loadDriver(kind);
  // The default of `--store` must not move data that a service keeps elsewhere.
  checkDataAreInside(data);
  // A start in production would not create the parents.
  if (mayLoseData) makeDirectory(data);
}

/**
 * Exits at once at a second signal. That is safe for a node with fixed peers: at worst its next
 * start is slower.
 */
function dieWhenAskedAgain(stopRequest: StopRequest): void {
  void stopRequest.askedAgain().then((signal) => {
    stopRequest.end();
    process.kill(process.pid, signal);
    // Fallback: the signal does not end PID 1 of a container, or a process with another listener.
    return process.exit(exitCodeOfSignal(signal));
  });
}

/** Stops the node cleanly when asked to; rejects with the error if the node stops by itself. */
async function stopWhen({ asked }: StopRequest, node: HoldfastNode): Promise<void> {
  const why = await Promise.race([asked, node.stopped]);
  if (typeof why === 'string') {
    node.log('info', `${node.id} stops: ${why}`);
    await node.stop();
  }
  if (process.connected) process.disconnect!();
  if (why instanceof HoldfastError) {
    // Drop the error's `outcome`: "the write may have been applied" is advice for clients.
    // The exit code still reflects the outcome.
    const cause = new HoldfastError(why.code, why.message, { cause: why });
    throw withExitCode(exitCodeOf(why), cause);
  }
}
