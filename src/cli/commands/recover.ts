/** The command recover: a new cluster from the data directory of a surviving node. */
import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { HoldfastError, WrongProgramError } from '../../base/index.ts';
import { rename, renameSync } from '../../system/rename.ts';
import {
  cutOffInPlace,
  inPlaceRecoveryPaths,
  isRecoveryCutOff,
  recoveryPaths,
} from '../../log-store/data-directory.ts';
import { clientTarget, clusterNameOf, globalFormat, type HoldfastCommand } from '../context.ts';
import { removeLockFiles, whileLocked, type StillLocked } from '../../log-store/lock/data-lock.ts';
import { usageError } from '../exit.ts';
import { loadForRecovery } from '../machines/machines-file.ts';
import { printJson, printLine, type Format } from '../output.ts';
import {
  isMovable,
  mayWriteBeside,
  restoreInPlace,
  undoInPlace,
} from '../recovery/recover-in-place.ts';
import { restoreAndReplace, undoCutOffRecovery } from '../recovery/restore-directory.ts';
import { checkDataAreInside, existingStore, durableKind, storeKindsIn } from '../store-choice.ts';
import { furthest, survey, type Survivor } from '../recovery/survivors.ts';

interface RecoverFlags {
  readonly data: readonly string[];
  readonly store?: string;
  readonly abandon?: string;
  readonly peers?: string;
  readonly cluster?: string;
  readonly machines?: string;
  readonly skipEntry?: string;
  readonly verbose?: boolean;
}

export function addRecoverCommand(program: HoldfastCommand): void {
  program
    .command('recover')
    .description(
      'create a new cluster from one surviving node, after a majority is permanently lost',
    )
    .option(
      '--data <directory...>',
      'data directories of all surviving nodes, which must be stopped',
    )
    .option('--store <kind>', 'sqlite, level or file (default: detected from the data)')
    .option(
      '--abandon <cluster-id>',
      'id of the old cluster, as confirmation; without it nothing changes',
    )
    .option('--peers <list>', 'every node of the new cluster (default: this node alone)')
    .option(
      '--cluster <name>',
      'name of the cluster (default: holdfast, or with --data the name that serve is given)',
    )
    .option('--machines <file>', 'the state machines that the nodes were started with; see serve')
    .option('--skip-entry <tokens>', 'skip a log entry that cannot be applied; see serve')
    .option('--verbose', "print each entry's token for --skip-entry before the entry is applied")
    .notes(`
Use this only when a majority of the nodes cannot come back. Writes that no surviving node received
are lost, though they may have been acknowledged. Stop all nodes of the old cluster first.

Without --abandon the command writes a backup of each directory beside it, prints where each log
ends, and names the directory to use: the one whose last entry has the highest term, and among those
the highest index. A log with a higher revision may lack acknowledged writes. If the directories are
on several machines, copy them to one, or compare what is printed on each.

With --abandon the command creates a new cluster from that directory: with a new id, so that nodes
of the old one cannot join, and without sessions and locks. The old directory is kept as
DIRECTORY.before-recovery. Then start this node, restart it with --join, and let the others join
with empty directories. Afterwards give every node all members in --peers. If the command is
interrupted, repeat it.

If the nodes ran with the option stateMachine, the file of --machines exports a function
stateMachine that returns a new, empty one.

On Windows, in a mount point, or if the parent cannot be written, the old store is kept inside, as
holdfast.before-recovery. Without a writable parent, the backup is there too: holdfast.rescued.hfb.

Replicas keep running instead: give --discover in place of --data, and with TLS their own
certificate. HOLDFAST_CLUSTER can give their name. The command prints what would be lost. With
--abandon, the replica with the most up-to-date log begins the new cluster, and all others
join it.`)
    .examples(
      'holdfast recover --data data/a data/b',
      'holdfast recover --data data/b --abandon 5d41402abc4b2a76b9719d911017c592-7d793037',
      'holdfast serve --id b --listen 10.0.0.2:7400 --data data/b --secret-file secret.txt',
      'holdfast recover --discover dns:app-replicas:7400',
    )
    .configureHelp({ showGlobalOptions: false })
    .action((flags: RecoverFlags, command: Command) =>
      'data' in (flags as object) ? recoverStopped(flags, command) : recoverRunning(flags, command),
    );
}

async function recoverStopped(flags: RecoverFlags, command: Command): Promise<void> {
  const format = globalFormat(command);
  for (const data of flags.data) await undo(data);
  if (flags.abandon === undefined) {
    show(await survivorsOf(flags), format);
    return;
  }
  const [only = '', ...others] = flags.data;
  const data = others.length === 0 ? only : furthest(await survivorsOf(flags)).data;
  const { survivor, kept } = await whileLocked(existing(data), (stillLocked) =>
    recover(flags, data, stillLocked),
  );
  await removeLockFiles(kept);
  if (format === 'json') return printJson({ ...survivor, kept });
  const isRegistry = (await loadForRecovery(flags.machines)).newMachine === undefined;
  const from = isRegistry ? `revision ${survivor.revision}` : `log index ${survivor.index}`;
  printLine(`${data} now holds a new cluster, from ${from}`);
  printLine(`the old directory is ${kept}`);
  if (flags.peers !== undefined) return;
  if (isRegistry) {
    printLine(`next, start ${survivor.node} without --peers`);
    printLine('once it serves, restart it with --join');
    printLine('add each other node with `holdfast member add`, and start it empty, with --join');
    printLine('then give every node all members in --peers, in place of --join');
  } else {
    printLine(`next, start ${survivor.node} without the option peers`);
    printLine('add each other node with `node.addMember`, and start it empty, with `peers: {}`');
    printLine('then give every node all members in peers');
  }
}

async function recoverRunning(flags: RecoverFlags, command: Command): Promise<void> {
  const { format, discover, target } = await clientTarget(command);
  if (!discover && command.getOptionValueSourceWithGlobals('endpoints') !== 'cli') {
    const choice =
      '--data for the directories of stopped nodes, or --discover for running nodes that use it';
    throw usageError(`recover needs ${choice}`);
  }
  const { recoverReplicas } = await import('../recovery/recover-replicas.ts');
  const clusterName = clusterNameOf(flags);
  const { abandon } = flags;
  await recoverReplicas({ target, clusterName, abandon, format });
}

/** A recovery that still runs looks the same, but has the old directory locked. */
async function undo(data: string): Promise<void> {
  if (cutOffInPlace(data) !== undefined) await whileLocked(resolve(data), () => undoInPlace(data));
  if (!isRecoveryCutOff(data)) return;
  await whileLocked(recoveryPaths(data).kept, async () => {});
  await undoCutOffRecovery(data);
}

async function survivorsOf(flags: RecoverFlags): Promise<Survivor[]> {
  const survivors: Survivor[] = [];
  for (const data of flags.data) {
    survivors.push(await whileLocked(existing(data), () => rescue(flags, data)));
  }
  return survivors;
}

function show(survivors: readonly Survivor[], format: Format): void {
  const best = furthest(survivors);
  if (format === 'json') {
    printJson({ clusterId: best.clusterId, furthest: best.data, survivors });
  } else {
    for (const line of survey(survivors, best)) printLine(line);
  }
}

interface Recovered {
  readonly survivor: Survivor;
  /** The path to which the old data directory was moved. */
  readonly kept: string;
}

async function recover(
  flags: RecoverFlags,
  data: string,
  stillLocked: StillLocked,
): Promise<Recovered> {
  // A repeat with the id of the old cluster must not replace that cluster's backup.
  const rescued = await rescue(flags, data, '.new');
  if (flags.abandon !== rescued.clusterId) {
    rmSync(rescued.file);
    const text = `--abandon is '${flags.abandon}', but ${data} belongs to the cluster`;
    throw usageError(
      `${text} ${rescued.clusterId}. If an earlier recovery created that cluster, nothing is ` +
        'left to do. Otherwise check that --data is a directory of the lost cluster, and run the ' +
        'command without --abandon to see its state',
    );
  }
  const survivor = { ...rescued, file: rescued.file.replace(/\.new$/, '') };
  renameSync(rescued.file, survivor.file);
  return { survivor, kept: await replaceData(flags, survivor, stillLocked) };
}

function existing(data: string): string {
  if (!existsSync(data)) throw new HoldfastError('data-directory', `'${data}' does not exist`);
  checkDataAreInside(data);
  if (storeKindsIn(data).length > 0) return resolve(data);
  const remedy =
    "give --data one node's own directory. For a store object, call `backupStore` in its program";
  const text = `'${data}' is not a data directory: ${remedy}`;
  throw new HoldfastError('data-directory', `${text}; see docs/operators/runbooks/lost-nodes.md`);
}

async function rescue(flags: RecoverFlags, data: string, suffix = ''): Promise<Survivor> {
  const { backupStore } = await import('../../index.ts');
  const { machines = {}, newMachine } = await loadForRecovery(flags.machines);
  const code = newMachine === undefined ? { machines } : { stateMachine: await newMachine() };
  const store = await existingStore(durableKind(flags.store, data), resolve(data));
  const stem = mayWriteBeside(resolve(data)) ? resolve(data) : join(resolve(data), 'holdfast');
  const file = `${stem}.rescued.hfb${suffix}`;
  const clusterName = flags.cluster ?? 'holdfast';
  const backup = await backupStore({
    store,
    file,
    force: true,
    clusterName,
    ...code,
    skipEntries: flags.skipEntry?.split(',') ?? [],
    logLevel: flags.verbose === true ? 'debug' : 'warn',
    log: (level, line) => process.stderr.write(`${data}: ${level} ${line}\n`),
  }).catch((error: unknown) => {
    const cause = error instanceof HoldfastError ? error.cause : undefined;
    if (!(cause instanceof WrongProgramError)) throw error;
    const remedy = 'give --machines the file that exports the state machines, as for `serve`';
    throw new HoldfastError('wrong-version', `${cause.lack}: ${remedy}`, { cause });
  });
  return { ...backup, file, data };
}

/**
 * Replaces the data directory by one restored from the survivor's backup, and returns where the old
 * directory was moved. The old one is moved only once the new one is complete, so that a node
 * restarted by a supervisor finds a complete directory.
 */
async function replaceData(
  flags: RecoverFlags,
  { data: shown, node, address, file }: Survivor,
  stillLocked: StillLocked,
): Promise<string> {
  const data = resolve(shown);
  const isInPlace = !isMovable(data);
  const { kept } = isInPlace ? inPlaceRecoveryPaths(data) : recoveryPaths(data);
  if (existsSync(kept)) {
    const text = `${kept} exists already, with the data from before an earlier recovery`;
    throw new HoldfastError('data-directory', `${text}: move it away first, then repeat`);
  }
  const peers = flags.peers ?? `${node}=${address}`;
  const store = durableKind(flags.store, data);
  const moveAway = async (): Promise<void> => {
    stillLocked();
    await rename(data, kept);
  };
  const { protectionOfStore } = await import('../../embed/store-protection.ts');
  const protection = await protectionOfStore(await existingStore(store, data));
  const circumstances = { isUnnamed: flags.cluster === undefined, protection };
  const target = { id: node, peers, store, circumstances };
  if (isInPlace) await restoreInPlace(file, { ...target, data }, stillLocked);
  else await restoreAndReplace(file, { ...target, data: shown }, moveAway);
  return kept;
}
