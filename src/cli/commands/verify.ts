/**
 * The command verify: checks that all replicas are equal, and quarantines or repairs those that
 * differ.
 */
import type { Command } from 'commander';
import { HoldfastError, supports, unreachable, printable } from '../../base/index.ts';
import type {
  HoldfastClient,
  MachineDifferences,
  ReplicaDifference,
  ReplicaRecord,
  Verification,
  VerifiedMember,
  VerifyOptions,
  VerifyProgress,
} from '../../client/index.ts';
import { durationOption, numberOption, withClient, type HoldfastCommand } from '../context.ts';
import { EXIT, ExitError, rejected } from '../exit.ts';
import { printJson, printLine, printText, table, type Format, bytesJson } from '../output.ts';
import { startProgress } from '../streams/progress.ts';

interface VerifyFlags {
  readonly quick?: boolean;
  readonly quarantine?: boolean;
  readonly repair?: boolean;
  readonly from?: string;
  readonly wait: string;
  readonly show: string;
  readonly values?: boolean;
}

export function addVerifyCommand(program: HoldfastCommand): void {
  program
    .command('verify')
    .description('compare all replicas at one log index; list nodes and keys that differ')
    .option('--quick', 'compare only the hashes that each write updates, without reading all data')
    .option('--quarantine', 'take nodes that differ from the majority out of service')
    .option('--repair', 'also resync those nodes from the leader, one at a time, and verify again')
    .option('--from <id>', 'the node whose state counts as correct, instead of the majority')
    .option('--wait <duration>', 'how long nodes may take to read and hash their data', '1m')
    .option('--show <count>', 'maximum number of differing keys to print for each node', '100')
    .option('--values', 'also print both versions of each differing key and entry')
    .notes(`
Writes continue meanwhile. User-defined state machines are compared, too. The state that a majority
of all voters hold counts as correct, even if the leader differs from it. A repair needs --from if
there is no such majority, or if clients have got other results from a state machine than the
majority computed. A node in quarantine rejects clients, transfers leadership and keeps its data for
inspection, until it is repaired or restarted.

Exit codes: 0 all are equal, perhaps after a repair; 1 some differ; 3 nothing differs, but some
node could not be compared.`)
    .examples('holdfast verify', 'holdfast verify --quick -w json', 'holdfast verify --repair')
    .action(async (flags: VerifyFlags, command: Command) => {
      const options = {
        quick: flags.quick === true,
        timeout: durationOption('--wait', flags.wait),
        maxDifferences: numberOption('--show', flags.show),
        values: flags.values === true,
        ...(flags.from !== undefined && { from: flags.from }),
      };
      await withClient(command, async ({ client, format }) => {
        await run(client, format, flags, options);
      });
    });
}

/** The ids of the nodes that this run has quarantined and repaired. */
interface Done {
  readonly quarantined: string[];
  readonly repaired: string[];
}

async function run(
  client: HoldfastClient,
  format: Format,
  flags: VerifyFlags,
  options: VerifyOptions,
): Promise<void> {
  const done: Done = { quarantined: [], repaired: [] };
  const found = await verifyWithProgress(client, options);
  if (format !== 'json') print(format, found);
  let last = found;
  let failure: unknown = undefined;
  try {
    last = await quarantineAndRepair(client, format, flags, options, found, done);
  } catch (error) {
    failure = error;
  }
  if (format === 'json') {
    const before = last === found ? {} : { found: verificationJson(found) };
    printJson({ ...verificationJson(last), ...done, ...before });
  }
  if (failure !== undefined) throw failure;
  end(last, flags);
}

/** Quarantines and repairs nodes as asked, and resolves to the resulting comparison. */
async function quarantineAndRepair(
  client: HoldfastClient,
  format: Format,
  flags: VerifyFlags,
  options: VerifyOptions,
  found: Verification,
  { quarantined, repaired }: Done,
): Promise<Verification> {
  const wanted = flags.quarantine === true || flags.repair === true;
  const right = found.members.filter(({ state }) => state === 'equal');
  const toAccept = new Set(flags.repair === true ? right.flatMap((one) => one.unserved ?? []) : []);
  if (!wanted || (!found.diverged && toAccept.size === 0)) return found;
  const doubt = flags.from === undefined ? doubtAbout(found) : undefined;
  if (doubt !== undefined) {
    const code = right.length === 0 ? 'no-majority' : 'diverged';
    throw rejected(code, `${doubt}: nothing was changed. Run ${REPAIR_FROM}`);
  }
  // An accepted machine is served by every node, also by one whose state is unknown.
  if (toAccept.size > 0) checkCompared(found, 'nothing was changed, since');
  const say = (line: string): void => {
    if (format !== 'json') printLine(line);
  };
  const wrong = found.members.filter(({ state }) => state === 'diverged').map(({ id }) => id);
  // Quarantine all diverged nodes before any repair, so that none of them can become leader and
  // send its wrong state to a reinstalled node.
  for (const id of await withLeaderLast(client, wrong)) {
    await client.quarantine(id);
    quarantined.push(id);
    say(`${id}: quarantined`);
  }
  if (flags.repair !== true) return found;
  // Accept first: a leader that does not serve a machine sends its log instead of its state.
  const revision = toAccept.size > 0 ? await highestRevision(client, options, found) : 0;
  for (const name of toAccept) {
    const { inspectorOf } = await import('../../client/machines/inspector.ts');
    const { raw } = client.machine(inspectorOf(name, { consistency: 'linearizable' }));
    await raw.accept({ timeout: options.timeout! }, revision);
    say(`state machine ${name}: the state of ${found.reference} now counts as correct`);
  }
  for (const id of wrong) {
    await client.reinstall(id);
    repaired.push(id);
    say(`${id}: resynced from the leader, and back in service`);
  }
  const again = await verifyWithProgress(client, options);
  if (format !== 'json') print(format, again);
  return again;
}

/**
 * A leader in quarantine hands over. A wrong successor would send its state to the right nodes
 * whose machines have diverged from it, so all other wrong nodes must be in quarantine by then.
 */
async function withLeaderLast(client: HoldfastClient, ids: readonly string[]): Promise<string[]> {
  const statuses = ids.length > 1 ? await client.status() : [];
  const leads = (id: string): boolean =>
    statuses.some(({ status }) => status?.id === id && status.role === 'leader');
  return [...ids.filter((id) => !leads(id)), ...ids.filter(leads)];
}

/**
 * The highest revision of any member, which fencing tokens must not fall below; 0 if the cluster
 * cannot raise its revision. Call it after the quarantine: until then a wrong leader issues tokens.
 */
async function highestRevision(
  client: HoldfastClient,
  options: VerifyOptions,
  { members }: Verification,
): Promise<number> {
  const level = Math.max(...(await client.status()).map(({ status }) => status?.level?.level ?? 0));
  const isKnown = supports(level, 'netDigests') && members.some(({ unserved }) => !unserved);
  if (!isKnown && !supports(level, 'datedAccept'))
    process.stderr.write(`warning: ${TOKENS_MAY_REPEAT}\n`);
  if (!supports(level, 'netDigests')) return 0;
  const now = await verifyWithProgress(client, { ...options, quick: true, maxDifferences: 0 });
  checkCompared(now, 'the repair is not finished, since');
  return Math.max(...now.members.map(({ revision = 0 }) => revision));
}

/** Why only the operator can choose the right state; undefined if it is the majority's. */
function doubtAbout({ members }: Verification): string | undefined {
  const right = members.filter(({ state }) => state === 'equal');
  if (right.length === 0) return 'no majority agrees, so it is unknown which replica is right';
  if (right.some(({ unserved }) => unserved === undefined)) return undefined;
  const ids = right.map(({ id }) => id).join(', ');
  const name = right[0]!.unserved![0];
  return `state machine ${name} on ${ids} did not reproduce the results that a leader sent clients`;
}

async function verifyWithProgress(
  client: HoldfastClient,
  options: VerifyOptions,
): Promise<Verification> {
  const progress = startProgress();
  try {
    return await client.verify({
      ...options,
      onProgress: (step) => progress.update(() => progressLine(step)),
    });
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'timeout') throw error;
    // After a timeout it is unknown whether the states are equal, so exit with the same code as
    // when a node could not be compared.
    throw new ExitError(EXIT.unknown, `${error.message}, for example with --wait 5m`, error.code);
  } finally {
    progress.clear();
  }
}

function progressLine({ step, ready, members }: VerifyProgress): string {
  switch (step) {
    case 'locking':
      return 'waiting for another verification to end';
    case 'hashing':
      return `${ready} of ${members} replicas are hashed`;
    case 'comparing':
      return 'looking for the keys that differ';
    default:
      return unreachable(step);
  }
}

const UNEQUAL_RULES =
  'the `apply` of a state machine uses a clock, randomness or something else outside its ' +
  'arguments, or the nodes have different code or Node.js. Correct that, then run';
const TOKENS_MAY_REPEAT =
  'if the state machine changes keys, events or timers, fencing tokens may repeat, since the ' +
  'repair can lower the revision. Before you use locks again, run `holdfast machine accept NAME ' +
  '--revision N`, with N just above the highest token that your resources have seen. Below ' +
  'cluster level 5, finish the upgrade first (`holdfast level`)';
const REPAIR_FROM =
  '`holdfast verify --repair --from ID` with the node whose state you want to keep ' +
  '(`holdfast verify --values` shows the states)';

function end(verification: Verification, { from, repair }: VerifyFlags): void {
  const { diverged, majority, members, machines } = verification;
  if (diverged) {
    const names = members.filter(({ state }) => state === 'diverged').map(({ id }) => id);
    const against = from ?? (majority ? 'the majority' : 'each other, and no majority agrees');
    const isClear = from === undefined && doubtAbout(verification) === undefined;
    const remedy = isClear ? '`holdfast verify --repair`' : REPAIR_FROM;
    const plain = `: see docs/operators/how-to/verify.md, then run ${remedy}`;
    const cause = machines?.differences.length ? `: ${UNEQUAL_RULES} ${remedy}` : plain;
    const verb = names.length === 1 ? 'differs' : 'differ';
    throw rejected('diverged', `${names.join(', ')} ${verb} from ${against}${cause}`);
  }
  if (repair === true && members.some(({ unserved }) => unserved !== undefined)) {
    const text = 'a state machine diverged during the repair';
    throw rejected('diverged', `${text}: ${UNEQUAL_RULES} ${REPAIR_FROM}`);
  }
  checkCompared(verification, 'no difference found, but');
}

function checkCompared({ members }: Verification, lead: string): void {
  const missing = members.filter(({ state }) => state === 'behind' || state === 'unreachable');
  if (missing.length === 0) return;
  const named = missing.map(({ id, state }) => `${id} (${state})`).join(', ');
  throw new ExitError(
    EXIT.unknown,
    `${lead} some nodes were not compared: ${named}; repeat once they run and have caught up`,
    'not-compared',
  );
}

function differenceJson(difference: ReplicaDifference): Record<string, unknown> {
  const { keyBytes, name, kind, expected, found } = difference;
  return {
    ...bytesJson('key', keyBytes),
    name,
    kind,
    ...(expected !== undefined && { expected: recordJson(expected) }),
    ...(found !== undefined && { found: recordJson(found) }),
  };
}

function recordJson({ modRevision, value }: ReplicaRecord): Record<string, unknown> {
  return { modRevision, ...(value && bytesJson('value', value)) };
}

/** Formats one node's record of a key, such as `revision 12: "good"`. */
function recordText(record: ReplicaRecord | undefined): string {
  if (record === undefined) return '-';
  const { modRevision, value } = record;
  if (value === undefined) return `revision ${modRevision}`;
  return `revision ${modRevision}: ${JSON.stringify(Buffer.from(value).toString())}`;
}

function verificationJson(verification: Verification): Record<string, unknown> {
  return {
    ...verification,
    members: verification.members.map((member) => ({
      ...member,
      root: member.root ?? null,
      revision: member.revision ?? null,
      differences: member.differences.map(differenceJson),
    })),
  };
}

function print(format: Format, verification: Verification): void {
  const { index, revision, keys, members, diverged, machines } = verification;
  const counted = `${keys} records, including internal records and sessions`;
  printLine(`compared at log index ${index}, revision ${revision}: ${counted}`);
  if (format === 'table') printTables(members);
  else for (const member of members) printMember(member);
  for (const { id, unserved = [] } of members) {
    const why =
      'that state machine has diverged there; see docs/operators/runbooks/diverged-machine.md';
    for (const name of unserved) printLine(`${id} rejects calls to ${printable(name)}: ${why}`);
  }
  if (machines !== undefined) printMachines(machines);
  if (!diverged && members.every(({ state }) => state === 'equal')) {
    const alone = 'there is one replica: nothing to compare it with';
    printLine(members.length === 1 ? alone : `all ${members.length} replicas are equal`);
  }
}

/** Prints the state machine entries that differ, and which members hold each value. */
function printMachines({ differences, hasMore, note }: MachineDifferences): void {
  for (const { text, groups } of differences) {
    printLine(printable(text));
    for (const { members, value } of groups) {
      if (value !== undefined) printLine(`\t${members.join(', ')}\t${printable(value)}`);
    }
  }
  if (hasMore) printLine('... and more entries of state machines differ');
  if (note !== '') printLine(printable(note));
}

function printTables(members: readonly VerifiedMember[]): void {
  const rows = members.map((one) => [one.id, one.state, one.root, one.differing, one.note]);
  printText(table(['node', 'state', 'hash', 'differing keys', 'note'], rows));
  const differing = members.filter(({ differences }) => differences.length > 0);
  if (differing.length === 0) return;
  const keys = differing.flatMap(({ id, differences }) =>
    differences.map(({ kind, name, expected, found }) => {
      return [id, kind, name, recordText(found), recordText(expected)];
    }),
  );
  printText(table(['node', 'kind', 'key', 'there', 'at others'], keys));
}

function printMember({ id, state, differences, differing, more, note }: VerifiedMember): void {
  printLine([id, state, ...(note === '' ? [] : [note])].join('\t'));
  for (const { kind, name, expected, found } of differences) {
    const hasValues = (expected ?? found)?.value !== undefined;
    const records = hasValues ? [recordText(found), recordText(expected)] : [];
    printLine([id, kind, printable(name), ...records].join('\t'));
  }
  if (more) printLine(`${id}\t... ${differing} keys in all`);
}
