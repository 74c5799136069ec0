/** The command status: the health of a cluster, and the problems of each node. */
import type { Command } from 'commander';
import {
  lastBackupText,
  yieldedText,
  messageOf,
  oneLine,
  type Recovery,
} from '../../base/index.ts';
import type { EndpointStatus, StatusReport } from '../../client/index.ts';
import { recoveryNote } from '../../system/index.ts';
import { isSpare, checkNoneMissing, checkAnyResponded } from '../status/cluster-status.ts';
import { clientTarget, durationOption, loginTarget, type HoldfastCommand } from '../context.ts';
import { rejected } from '../exit.ts';
import { machineNote } from '../machines/machine-notes.ts';
import { printJson, printText, table, type Row } from '../output.ts';
import { clusterConflictIn, hasLeader, isReady, missingIn } from '../status/status-rows.ts';
import { readyRows, settledRows, type StatusRow } from '../status/status-rows.ts';

interface StatusFlags {
  readonly all?: boolean;
  readonly wait?: string;
}

/** One row of `status -w json`; fields that an unreachable node cannot report are null. */
function statusJson(endpoint: StatusRow): Record<string, unknown> {
  const { status } = endpoint;
  const replica = replicaOf(endpoint);
  return {
    id: endpoint.id ?? null,
    endpoint: endpoint.endpoint,
    role: status?.role ?? 'unreachable',
    term: status?.term ?? null,
    leader: status === undefined || status.leader === '' ? null : status.leader,
    commitIndex: status?.commitIndex ?? null,
    appliedIndex: status?.appliedIndex ?? null,
    snapshotIndex: status?.snapshotIndex ?? null,
    lastIndex: status?.lastIndex ?? null,
    revision: status?.revision ?? null,
    store: status?.store ?? null,
    release: status?.level?.release ?? null,
    level: status?.level?.level ?? null,
    stateBytes: status?.state?.usedBytes ?? null,
    stateLimitBytes: status?.state?.limitBytes ?? null,
    ready: isReady(endpoint) ?? null,
    note: noteOf(endpoint),
    clusterId: status === undefined || status.clusterId === '' ? null : status.clusterId,
    machines: (status?.machines ?? []).map(({ waitsFor, ...machine }) => {
      return { ...machine, waitsFor: waitsFor === '' ? null : waitsFor };
    }),
    electionTimeoutMs: status?.electionTimeoutMs ?? null,
    skippedEntries: status?.skippedEntries ?? [],
    ...(replica && { replica }),
    ...(status?.backups && { backups: status.backups }),
  };
}

interface ReplicaFields {
  readonly role: string;
  readonly zone: string | null;
  /** The replica's state according to the leader, such as `filling` or `leaving`. */
  readonly state: string | null;
  readonly waitsFor: string | null;
  readonly otherCluster: string | null;
  readonly recovery?: Recovery;
}

/**
 * Returns a row's replica fields; undefined for a node with fixed peers. For a replica that does
 * not respond, they come from the leader's list.
 */
function replicaOf({ status, listed }: StatusRow): ReplicaFields | undefined {
  const { role, zone } = status?.replica ?? listed ?? {};
  if (role === undefined) return undefined;
  return {
    role,
    zone: zone || null,
    state: listed?.state ?? null,
    waitsFor: status?.replica?.waitsFor || null,
    otherCluster: status?.replica?.otherCluster || null,
    ...(status?.replica?.recovery && { recovery: status.replica.recovery }),
  };
}

/**
 * Returns a note if there are fewer voters than configured. Only the leader's row gets it, to avoid
 * repetition.
 */
function votersNote({ role, replica, members }: StatusReport): string {
  const voters = members.filter((member) => member.role === 'voter').length;
  if (role !== 'leader' || replica === undefined || voters >= replica.wantedVoters) return '';
  const running = replica.replicas.filter(({ state }) => state === 'up' || state === 'filling');
  const remedy =
    running.length < replica.wantedVoters
      ? 'start more replicas'
      : 'new replicas vote once they have the data';
  return `only ${voters} of ${replica.wantedVoters} voters exist: ${remedy}`;
}

/**
 * Returns the column NOTE: why a node is unreachable, or else its warnings, what an upgrade waits
 * for, and which certificates can join.
 */
function noteOf({ status, error, loginError }: EndpointStatus): string | null {
  const notes =
    status === undefined
      ? [error]
      : [
          status.replica?.otherCluster,
          status.replica?.waitsFor,
          status.unhealthy,
          votersNote(status),
          status.missing,
          status.slowDisk,
          status.blockedLoop,
          status.certificate,
          capacityNote(status.state),
          ...(status.nearLimits ?? []),
          upgradeNote(status.level?.waitsFor),
          ...(status.machines ?? []).map(machineNote),
          loginError === undefined ? '' : `not logged in: ${loginError}`,
          status.open,
          status.backups && lastBackupText(status.backups, Date.now()),
          status.backups?.problem,
          status.backups?.yielded && yieldedText(status.backups.yielded),
        ];
  const said = [...new Set(notes)].filter((note) => note !== undefined && note !== '');
  return said.length === 0 ? null : said.join('; ');
}

type StateReport = NonNullable<NonNullable<EndpointStatus['status']>['state']>;

/** `status` warns once the state uses this fraction of its memory limit. */
const NEARLY_FULL = 0.8;

function capacityNote(state: StateReport | undefined): string {
  if (state === undefined || state.usedBytes < NEARLY_FULL * state.limitBytes) return '';
  const percent = shareText(state);
  const remedy = `delete keys, or give ${state.smallest} more memory`;
  if (state.usedBytes < state.limitBytes) return `state ${percent} full: ${remedy}`;
  return `state full (${percent} of its memory limit), so it cannot grow: ${remedy}`;
}

function shareText({ usedBytes, limitBytes }: StateReport): string {
  return `${Math.floor((100 * usedBytes) / limitBytes)}%`;
}

function stateText(state: StateReport | undefined): string | null {
  if (state === undefined) return null;
  const [used, limit] = [state.usedBytes, state.limitBytes].map((bytes) => bytes / 2 ** 20);
  return `${used!.toFixed(1)}/${limit!.toFixed(0)} MiB`;
}

/** Formats the column READY; null for a status that does not report it. */
function readyText(ready: boolean | undefined): string | null {
  if (ready === undefined) return null;
  return ready ? 'yes' : 'no';
}

function upgradeNote(waitsFor = ''): string {
  return waitsFor === '' ? '' : `upgrade: ${waitsFor}`;
}

type MachineReport = NonNullable<NonNullable<EndpointStatus['status']>['machines']>[number];

/** Lists the active state machines with their versions, such as `orders 2, queue 1`. */
function machinesText(machines: readonly MachineReport[] = []): string | null {
  const used = machines.filter(({ version }) => version > 0);
  return used.length === 0
    ? null
    : used.map(({ name, version }) => `${name} ${version}`).join(', ');
}

/**
 * Columns that the table omits for a cluster of replicas, where their values have up to 16 digits.
 * The JSON output keeps them.
 */
const WIDE = ['term', 'commit', 'snapshot', 'revision'];

function statusTable(endpoints: readonly StatusRow[]): string {
  const hasReplicas = endpoints.some((row) => replicaOf(row) !== undefined);
  // Show the column MACHINES only if needed, since most clusters have no state machines.
  const hasMachines = endpoints.some(({ status }) => machinesText(status?.machines) !== null);
  const hidden = [
    ...(hasReplicas ? WIDE : ['replica', 'zone']),
    ...(hasMachines ? [] : ['machines']),
  ];
  const cells = endpoints.map(cellsOf);
  const header = Object.keys(cells[0] ?? {}).filter((name) => !hidden.includes(name));
  const rows = cells.map((row) => header.map((name) => row[name]));
  return table(header, rows);
}

/** Returns the cells of a row by their columns, in the table's order. */
function cellsOf(row: StatusRow): Record<string, Row[number]> {
  const { id, endpoint, status } = row;
  const { role, zone, state } = replicaOf(row) ?? {};
  const node = isSpare(row) ? undefined : status;
  const isChanging = state === 'filling' || state === 'leaving';
  return {
    id,
    endpoint,
    role: status?.role.replace('preCandidate', 'pre-candidate') ?? 'unreachable',
    replica: isChanging ? `${role}, ${state}` : role,
    zone,
    term: node?.term,
    leader: status?.leader || null,
    commit: node?.commitIndex,
    applied: node?.appliedIndex,
    snapshot: node?.snapshotIndex,
    revision: node?.revision,
    store: node?.store,
    release: node?.level?.release,
    level: node?.level?.level,
    state: stateText(node?.state),
    machines: machinesText(node?.machines),
    ready: status && readyText(isReady(row)),
    note: noteOf(row),
  };
}

/** A range of local ports has more of them than replicas. */
function withoutUnusedPorts(rows: readonly StatusRow[], discover: unknown): readonly StatusRow[] {
  if (typeof discover !== 'string' || !discover.startsWith('local:')) return rows;
  const used = rows.filter(({ id, error }) => id !== undefined || !error?.includes('ECONNREFUSED'));
  return used.length > 0 ? used : rows;
}

/**
 * Prints the table. The warnings of replicas and the errors of migrations then follow on stderr,
 * since a table cell truncates them.
 */
function printTable(rows: readonly StatusRow[]): void {
  const shown = statusTable(rows);
  printText(shown);
  for (const backups of rows.flatMap(({ status }) => status?.backups ?? [])) {
    if (shown.includes('…')) process.stderr.write(`${lastBackupText(backups, Date.now())}\n`);
    if (backups.yielded) process.stderr.write(`warning: ${yieldedText(backups.yielded)}\n`);
  }
  const losses = rows.map(({ status }) => {
    const recovery = status?.replica?.recovery;
    const note = recoveryNote(recovery, Date.now());
    return note && `${recovery?.keptRevision === 0 ? 'error' : 'warning'}: ${note}`;
  });
  for (const loss of new Set(losses)) if (loss) process.stderr.write(`${loss}\n`);
  for (const { status } of rows) {
    const { replica, missing } = status ?? {};
    const text = replica && (replica.otherCluster || replica.waitsFor || missing);
    const failed = status?.machines?.filter(({ migrationFailed }) => migrationFailed);
    for (const line of [text, status?.backups?.problem, ...(failed ?? []).map(machineNote)]) {
      if (line) process.stderr.write(`warning: ${oneLine(`${status!.id}: ${line}`)}\n`);
    }
  }
}

/**
 * Returns the connect options, without a login if the credentials cannot be read. A login only adds
 * details to the status, so bad credentials must not fail a health check.
 */
async function statusTarget(command: Command): ReturnType<typeof clientTarget> {
  const anonymous = await clientTarget(command);
  try {
    return await loginTarget(command);
  } catch (error) {
    const next = 'Showing what an anonymous client may see';
    process.stderr.write(`warning: not logged in: ${oneLine(messageOf(error))}. ${next}\n`);
    return anonymous;
  }
}

export function addStatusCommand(program: HoldfastCommand): void {
  program
    .command('status')
    .option('--all', 'show every member and spare replica, not only the nodes in --endpoints')
    .option('--wait <duration>', 'wait until each node is ready; exit 1 if that takes longer')
    .description('show the status of each node in --endpoints, or with --all of every member')
    .notes(`
A cluster that has just started gets up to 3 s to elect its first leader. Exit code: 0 when the
cluster works, 1 when no node knows a leader; with --all also 4 when a member is missing, or
belongs to another cluster. Without --all, nodes of different clusters cause a warning.

A node is ready when it is eligible to lead and has applied all committed entries. Wait for that
before you stop the next node. With --wait the exit code is 0 or 1.

Replicas also show their zone, whether they are a voter, a standby or a spare, and what they wait
for before they are ready.`)
    .examples('holdfast status --all -w table', 'holdfast status --wait 10m')
    .action(async ({ all = false, wait }: StatusFlags, command: Command) => {
      const { format, discover, target } = await statusTarget(command);
      const statuses =
        wait === undefined
          ? await settledRows(target, all)
          : await readyRows(target, all, durationOption('--wait', wait), noteOf);
      if (format === 'json') printJson(statuses.map(statusJson));
      else printTable(withoutUnusedPorts(statuses, discover));
      checkAnyResponded(statuses);
      for (const text of all ? [] : clusterConflictIn(statuses)) {
        process.stderr.write(`warning: ${oneLine(text)}\n`);
      }
      if (!hasLeader(statuses)) {
        throw rejected(
          'no-leader',
          'no node of --endpoints knows a leader now: a majority of the voters must be running',
        );
      }
      // Fail for a missing member only with --all. A health check of one node omits that flag, and
      // must not fail because another node is down.
      if (all) checkNoneMissing(missingIn(statuses));
    });
}
