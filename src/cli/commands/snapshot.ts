/** The command snapshot: saves and checks backups, and restores them as a new cluster. */
import type { Command } from 'commander';
import { ageText, MIB, yieldedText } from '../../base/index.ts';
import type { BackupReport, EtcdImport, RestoredBackup } from '../../index.ts';
import { globalFormat, type HoldfastCommand } from '../context.ts';
import { BACKUP_FORMS } from '../help.ts';
import {
  printJson,
  printLine,
  printResult,
  printText,
  table,
  tableLines,
  writeOut,
} from '../output.ts';
import { startProgress } from '../streams/progress.ts';
import { restoreInto, type RestoreFlags } from '../recovery/restore-directory.ts';
import { expectBytesOnStdout, isStandard } from '../streams/standard-streams.ts';
import { listenForInterrupt } from '../streams/print-events.ts';

interface SaveFlags {
  readonly force?: boolean;
  readonly local?: boolean;
  readonly allowDiverged?: boolean;
}

function addSave(snapshot: HoldfastCommand): void {
  snapshot
    .command('save <file>')
    .description('write a backup of the whole registry into a file')
    .option('--force', 'overwrite the file if it exists')
    .option('--local', "back up one node's local state; works without a quorum")
    .option('--allow-diverged', 'accept a node on which a state machine has diverged')
    .notes(`
The backup comes from the first node in --endpoints that responds. Without --local it holds
everything acknowledged before it began. With --local the last writes may be missing. A node that
has not heard from a leader since its restart rejects --local if its log has writes after its last
snapshot, because it does not know which of them are committed: see holdfast recover.

The file is called FILE.part until it is complete. With "-" the backup goes to stdout: check the
exit code too, because the partial output of a failed save looks like the start of a valid backup.`)
    .examples(
      'holdfast snapshot save monday.hfb --endpoints 10.0.0.2:7400',
      'set -o pipefail; holdfast snapshot save - | gzip > monday.hfb.gz',
    )
    .clientAction(async ({ client, format }, file: string, flags: SaveFlags) => {
      const toStdout = isStandard('stdout', file);
      if (toStdout) expectBytesOnStdout('a backup');
      const consistency = flags.local === true ? 'local' : 'linearizable';
      const bytes = await saveInterruptibly(toStdout ? undefined : file, flags, (signal) =>
        client.backup({ signal, consistency, allowDiverged: flags.allowDiverged === true }),
      );
      // Print no result line: on stdout it would corrupt the backup, and the progress line on
      // stderr has already shown the size.
      if (toStdout) return;
      printResult(format, { file, bytes }, `${file}: ${bytes} bytes`);
    });
}

/**
 * Writes a backup to stdout, and returns its size in bytes. `saveBackup` needs a path, and stdout
 * has none if it is a socket.
 */
async function sendToStdout(
  backup: AsyncIterable<Uint8Array>,
  onProgress: (bytes: number) => void,
): Promise<number> {
  let bytes = 0;
  for await (const chunk of backup) {
    await writeOut(chunk);
    bytes += chunk.length;
    onProgress(bytes);
  }
  return bytes;
}

/**
 * Saves a backup to `file`, or to stdout without one, and returns its size in bytes. SIGINT or
 * SIGTERM aborts the save and removes the partial file.
 */
async function saveInterruptibly(
  file: string | undefined,
  { force = false }: SaveFlags,
  backup: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
): Promise<number> {
  using interrupt = listenForInterrupt();
  const progress = startProgress();
  const started = performance.now();
  const line = (bytes: number): string => {
    const seconds = (performance.now() - started) / 1000;
    return `${(bytes / MIB).toFixed(1)} MiB in ${seconds.toFixed(1)} s`;
  };
  let written = 0;
  try {
    const onProgress = (bytes: number): void => {
      written = bytes;
      progress.update(() => line(bytes));
    };
    if (file === undefined) return await sendToStdout(backup(interrupt.signal), onProgress);
    const { saveBackup } = await import('../../client/index.ts');
    return await saveBackup(backup(interrupt.signal), file, { force, onProgress });
  } finally {
    if (written > 0) progress.end(line(written));
  }
}

function addStatus(snapshot: HoldfastCommand): void {
  snapshot
    .command('status <file>')
    .description('check a backup and describe its contents; "-" reads it from stdin')
    .notes(`
Reads the whole file and checks the checksums of its parts, the SHA-256 over everything, and the
state itself. If the file is damaged, it prints the location and exits with 1. The file may be
compressed with gzip.
${BACKUP_FORMS}`)
    .examples('holdfast snapshot status monday.hfb -w table')
    .action(async (file: string, _flags: object, command: Command) => {
      const format = globalFormat(command);
      const { checkBackup } = await import('../../client/backup/backup-file.ts');
      const { backupNamed } = await import('../recovery/stored-backups.ts');
      const found = await backupNamed(file);
      const { report, machineVersion } =
        found.report === undefined
          ? await checkBackup(found.open(), 'any')
          : { report: found.report, machineVersion: undefined };
      const rows = reportRows(report, machineVersion);
      if (format === 'json') printJson({ ...reportJson(report), machineVersion });
      else if (format === 'table') printText(table(['field', 'value'], rows));
      else for (const [name, value] of rows) printLine(`${name}: ${value}`);
    });
}

function addList(snapshot: HoldfastCommand): void {
  snapshot
    .command('list [address]')
    .description('list automatic backups, the newest first (default address: HOLDFAST_BACKUPS)')
    .examples('holdfast snapshot list s3://bucket/shop')
    .action(async (given: string | undefined, _flags: object, command: Command) => {
      const { addressOf } = await import('../recovery/stored-backups.ts');
      const { catalogAt } = await import('../../embed/find-backup.ts');
      const { backups: files, yielded } = await catalogAt(addressOf(given));
      for (const { name } of yielded) process.stderr.write(`warning: ${yieldedText(name)}\n`);
      const listed = files.map(({ name, savedAt, bytes, isFinal }) => {
        return { name, savedAt: new Date(savedAt).toISOString(), bytes, final: isFinal };
      });
      if (globalFormat(command) === 'json') return printJson(listed);
      const rows = listed.map(({ name, savedAt, bytes, final }) => {
        const age = ageText(Date.now() - Date.parse(savedAt));
        return [name, savedAt, age, String(bytes), final ? 'yes' : 'no'];
      });
      // Not `table`, which would cut the names.
      printText([...tableLines(['name', 'date', 'age', 'bytes', 'final'], rows)].join('\n'));
    });
}

function addRevert(snapshot: HoldfastCommand): void {
  snapshot
    .command('revert <backup>')
    .description('make a stopped service begin from a backup that may lack acknowledged writes')
    .notes(`
An automatic backup becomes the newest at its own address, and any other file in HOLDFAST_BACKUPS.
It is copied, and no file is deleted. At their next start, replicas and services give up the data
on their disks.
${BACKUP_FORMS}`)
    .examples(
      'holdfast snapshot revert s3://bucket/shop',
      'holdfast snapshot revert s3://bucket/shop/20300131T020000Z-4-17-52.hfb.gz',
    )
    .action(async (given: string, _flags: object, command: Command) => {
      const { revertTo } = await import('../recovery/stored-backups.ts');
      const { report, former } = await revertTo(given);
      if (globalFormat(command) === 'json') return printJson({ ...reportJson(report), former });
      const date = new Date(report.savedAt).toISOString();
      printLine(`the next start begins from the state of ${date}, with ${report.keys} keys`);
      if (former === undefined) return;
      printLine(`to undo this, revert to ${former}`);
      printLine('delete that file once you no longer need it');
    });
}

function reportJson(report: BackupReport): Record<string, string | number> {
  const { clusterTime: time, ...rest } = report;
  return { ...rest, time, savedAt: new Date(report.savedAt).toISOString() };
}

function reportRows(
  report: BackupReport,
  machineVersion: number | undefined,
): [string, string | number][] {
  const origin: [string, string][] = [
    ['cluster', `${report.clusterName} (${report.clusterId})`],
    ['node', report.node],
    ['saved at', new Date(report.savedAt).toISOString()],
  ];
  if (machineVersion !== undefined) {
    const state = `a state machine of your own, version ${machineVersion}`;
    return [...origin, ['state', state], ['log index', report.index], ['bytes', report.bytes]];
  }
  return [
    ...origin,
    ['revision', report.revision],
    ['oldest revision', report.compactRevision],
    ['log index', report.index],
    ['uptime with a leader', `${report.clusterTime} ms`],
    ['keys', report.keys],
    ['sessions', report.sessions],
    ['bytes', report.bytes],
  ];
}

function addRestore(snapshot: HoldfastCommand): void {
  snapshot
    .command('restore <file>')
    .description("prepare one node's data for a new cluster, from a backup or an etcd snapshot")
    .requiredOption('--id <id>', 'id of the node that will use the directory')
    .requiredOption('--peers <list>', 'every node of the new cluster: a=host:port,b=host:port,...')
    .requiredOption('--data <directory>', "the node's data directory: absent or empty")
    .option('--store <kind>', 'sqlite, level or file (default: as for serve)')
    .option(
      '--bump-revision <count>',
      'raise revisions and fencing tokens by this amount (default: 1000000000)',
    )
    .option(
      '--cluster <name>',
      "name of the new cluster (default: the old cluster's name); see serve",
    )
    .option(
      '--passwords <file>',
      'for an etcd snapshot: a JSON file that maps users to their passwords',
    )
    .notes(`
Run this once for every node, with the same file and options; then start them all with the same
--peers. "-" reads the backup from stdin. It may be compressed with gzip. The new cluster has a new
id, so no node of the old one can join it. Keys keep the TTL they had left at the time of the
backup. Sessions are not restored, so locks, their queues and ephemeral keys are gone. If the
command is interrupted, repeat it: no node starts on a part of the data.

Revisions and fencing tokens are raised far above any that the old cluster can have issued after the
backup, so that none is ever issued twice.

The file may also be a snapshot of etcd 3.4 to 3.6, from "etcdctl snapshot save". Keys keep their
revisions and versions; leases, users and roles are restored too. etcd's password hashes cannot be
used, so users log in by their certificates, or with the passwords in --passwords.
${BACKUP_FORMS}`)
    .examples(
      'P=a=10.0.0.1:7400,b=10.0.0.2:7400,c=10.0.0.3:7400',
      'holdfast snapshot restore monday.hfb --id a --peers $P --data data/a',
      'holdfast serve --id a --listen 10.0.0.1:7400 --peers $P --data data/a ' +
        '--secret-file secret.txt',
    )
    .configureHelp({ showGlobalOptions: false })
    .action(async (file: string, flags: RestoreFlags, command: Command) => {
      const format = globalFormat(command);
      const { backupNamed } = await import('../recovery/stored-backups.ts');
      const restored = await restoreInto((await backupNamed(file)).open(), flags);
      printResult(format, { ...restored, data: flags.data }, restoredLine(restored, flags));
      const needed = restored.etcd?.maxCommandBytes;
      if (needed === undefined) return;
      const text = 'some restored values are too large to write again with the default settings';
      const remedy = `start all nodes with --set maxCommandBytes=${needed}`;
      process.stderr.write(`warning: ${text}: ${remedy}\n`);
    });
}

function restoredLine(restored: RestoredBackup, flags: RestoreFlags): string {
  const { clusterName, keys, revision, digest, leases, endedSessions } = restored;
  if (revision === 0) {
    const cluster = `cluster '${clusterName}' (${digest.slice(0, 16)})`;
    const next = 'start it with `stateMachine`';
    return `${flags.data}: a state machine of your own for ${cluster}; ${next}`;
  }
  return (
    `${flags.data}: ${keys} keys at revision ${revision} for cluster '${clusterName}' ` +
    `(${digest.slice(0, 16)}); sessions ended: ${endedSessions}` +
    (leases === 0 ? '' : `; leases kept: ${leases}`) +
    (restored.etcd === undefined ? '' : `; ${importedLine(restored.etcd)}`)
  );
}

function importedLine(etcd: EtcdImport): string {
  const { revision, users, accessClosed, lostPasswords, raisedLimits = {} } = etcd;
  const access = accessClosed ? 'enabled' : 'disabled';
  const line =
    `from etcd at revision ${revision}; users: ${users}; authentication is ${access}` +
    Object.entries(raisedLimits)
      .map(([name, value]) => `; ${name} is raised to ${value}`)
      .join('');
  if (lostPasswords.length === 0) return line;
  const names = lostPasswords.map((name) => JSON.stringify(name)).join(', ');
  return `${line}; these users need a new password (holdfast user password): ${names}`;
}

export function addSnapshotCommands(program: HoldfastCommand): void {
  const snapshot = program.command('snapshot').description('back up and restore the registry');
  addSave(snapshot);
  addList(snapshot);
  addRevert(snapshot);
  addStatus(snapshot);
  addRestore(snapshot);
}
