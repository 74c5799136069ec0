/** Explains why a run with a user's state machine failed: what differs, and what made it differ. */
import { messageOf } from '../../src/base/index.ts';
import type { AppliedCommand } from '../../src/node/index.ts';
import { faultDetail, faultName, hadEffect } from '../report/fault-text.ts';
import { secondsText } from '../report/numbers.ts';
import type { Explanation, Restore, RunRecord, Violation } from '../simulation/run-record.ts';
import { USUAL } from './ambient/watched-call.ts';
import { causeText } from './cause-text.ts';
import { pendingEffectsIn, resultIn, stateIn } from './contents.ts';
import { differencesOf, differenceText, type Difference } from './differences.ts';
import { effectsTwice, type HandlerCall } from './effects-twice.ts';
import { findCause, type RunReplica } from './replica-pairs.ts';

/** A value on two nodes that should be the same on both. */
export interface Pair {
  readonly nodes: readonly [string, string];
  readonly bytes: readonly [Uint8Array, Uint8Array];
}

/** What is known of the replicas once a run is over. */
export interface RunEvidence {
  /** The state machine's name, if the registry hosts it. */
  readonly machine?: string;
  /** The ambient inputs that the user declared harmless; see `MachineTest.harmless`. */
  readonly harmless?: readonly string[] | undefined;
  readonly run: RunReplica;
  readonly haveOwnModules: boolean;
  /** The commands that were applied, in log order. */
  readonly commands: readonly AppliedCommand[];
  readonly earlierVersion?: number | undefined;
  readonly restores: readonly Restore[];
  /** The version of the code on each node. */
  readonly versions: ReadonlyMap<string, number>;
  /** Snapshots of two nodes at one log index. */
  readonly states?: Pair | undefined;
  /** Two different results of the command at log index `index`. */
  readonly results?: (Pair & { readonly index: number }) | undefined;
  readonly effects?: readonly HandlerCall[];
}

const MAX_DIFFERENCES = 5;
const MAX_FAULTS = 3;

/**
 * Explains the run's violation. Returns an empty list if it does not concern the state machines.
 */
export async function explainRun(
  record: RunRecord,
  ...machines: readonly RunEvidence[]
): Promise<readonly Explanation[]> {
  const { violation, results } = record;
  if (violation === undefined || machines.length === 0) return [];
  const isDifference = violation.check === 'state-equal';
  // A violation in the history may come from replicas that differ, too.
  const isOfHistory = results.some(({ verdict }) => verdict.type === 'illegal');
  if (!isDifference && !isOfHistory) return [];
  const { causes, failure, blamed } = await causesOf(record, machines);
  const differing = machines.find((one) => (one.states ?? one.results) !== undefined);
  const evidence = blamed ?? differing ?? machines[0]!;
  const seen = await seenDifference(evidence);
  if (!isDifference) {
    const effectOf = (id: string): Promise<unknown> => effectIn(evidence, id);
    return [...seen, ...causes, ...(await effectsTwice(record, evidence.effects ?? [], effectOf))];
  }
  if (causes.length > 0) return [...seen, ...causes, ...restoresOf(violation, evidence)];
  const before = beforeViolation(record, violation, evidence);
  return [...seen, withoutCause(evidence, failure), ...before];
}

/**
 * Replays the commands of a run that had no violation. Its nodes may have stayed equal by luck,
 * such as when none of them restored a snapshot. Returns the violation that the replay shows.
 */
export async function violationByRepetition(
  record: RunRecord,
  ...machines: readonly RunEvidence[]
): Promise<Violation | undefined> {
  const { causes: explanations, use } = await causesOf(record, machines);
  if (explanations.length === 0) return undefined;
  const { durationMs: atMs } = record;
  const risk = 'replicas can come to differ, though those of this run did not';
  const message = use === undefined ? risk : `${use}, so ${risk}`;
  return { check: 'state-equal', message, atMs, nodes: [], operations: [], explanations };
}

/**
 * Finds an effect by replaying the log up to the command that created it, whose index begins the
 * id.
 */
async function effectIn({ run, commands }: RunEvidence, id: string): Promise<unknown> {
  const index = Number(id.split('/')[0]);
  const made = commands.filter(({ context }) => context.index <= index);
  const { lastState } = await run({ commands: made, ambient: USUAL });
  return pendingEffectsIn(await stateIn(lastState)).get(id);
}

async function seenDifference({ states, results }: RunEvidence): Promise<readonly Explanation[]> {
  const found: Explanation[] = [];
  if (results !== undefined) {
    const [one, other] = results.bytes.map((bytes) => ({ bytes, value: resultIn(bytes) }));
    const text = `Entry ${results.index} had two results.`;
    found.push({ text, details: textsOf(differencesOf('result', one!, other!), results) });
  }
  if (states !== undefined) {
    const [one, other] = await Promise.all(
      states.bytes.map(async (bytes) => ({ bytes, value: await stateIn(bytes) })),
    );
    const details = textsOf(differencesOf('state', one!, other!), states);
    const text = `The states of ${states.nodes.join(' and ')} differ.`;
    if (details.length > 0) found.push({ text, details });
  }
  return found;
}

function textsOf(differences: Iterable<Difference>, { nodes }: Pair): readonly string[] {
  const texts: string[] = [];
  for (const difference of differences) {
    if (texts.length === MAX_DIFFERENCES) return [...texts, 'and more'];
    const again = nodes[0] === nodes[1] ? ' after a restart' : '';
    texts.push(differenceText(difference, [`at ${nodes[0]}`, `at ${nodes[1]}${again}`]));
  }
  return texts;
}

interface Causes {
  readonly causes: readonly Explanation[];
  /** Why the commands could not be replayed. */
  readonly failure?: string;
  readonly blamed?: RunEvidence;
  /** The use of an ambient input that is the cause. */
  readonly use?: string | undefined;
}

/** Searches each state machine for a cause of divergence, and returns the first cause found. */
async function causesOf(record: RunRecord, machines: readonly RunEvidence[]): Promise<Causes> {
  let none: Causes = { causes: [] };
  for (const blamed of machines) {
    const restoredAt = blamed.restores.map(({ index }) => index);
    try {
      const cause = await findCause({ ...blamed, restoredAt });
      if (cause === undefined) continue;
      const atMs = appliedAtMs(record, cause.command?.context.index);
      const text = causeText(cause, blamed.haveOwnModules, blamed.machine);
      const causes = [{ ...text, ...(atMs !== undefined && { atMs }) }];
      return { causes, blamed, use: cause.uses[0]?.text };
    } catch (error) {
      none = { causes: [], failure: messageOf(error) };
    }
  }
  return none;
}

/** The earliest time at which any node had applied the log entry at `index`. */
function appliedAtMs({ nodes }: RunRecord, index = Infinity): number | undefined {
  const times = nodes.flatMap(({ applied }) => {
    return applied.find(([, applies]) => applies >= index)?.[0] ?? [];
  });
  return times.length === 0 ? undefined : Math.min(...times);
}

function withoutCause(
  { earlierVersion, commands }: RunEvidence,
  failure: string | undefined,
): Explanation {
  const tried = ['another clock', 'other random numbers', 'a restart from a snapshot'];
  if (earlierVersion !== undefined) tried.push('the earlier version of the code');
  const why =
    failure === undefined
      ? `${commands.length} commands, repeated on single nodes, have the same effects with ` +
        tried.join(', ')
      : `the commands could not be repeated (${failure})`;
  return { text: `No cause was found: ${why}.`, details: [] };
}

function restoresOf({ nodes }: Violation, { restores }: RunEvidence): readonly Explanation[] {
  const details = nodes.flatMap((node) => restoreText(restores, node) ?? []);
  return details.length === 0 ? [] : [{ text: 'Before that:', details }];
}

function restoreText(restores: readonly Restore[], node: string): string | undefined {
  const restore = restores.findLast((one) => one.node === node);
  if (restore === undefined) return undefined;
  return `${node} restored the snapshot of entry ${restore.index} at ${secondsText(restore.atMs)}`;
}

/** The events that may have made the nodes of the violation diverge from the others. */
function beforeViolation(
  { faults }: RunRecord,
  { nodes, atMs }: Violation,
  { restores, versions }: RunEvidence,
): readonly Explanation[] {
  return nodes.map((node) => {
    const version = versions.get(node);
    const hits = faults.filter((fault) => {
      return hadEffect(fault) && fault.fromMs <= atMs && fault.targets.includes(node);
    });
    const details = [
      restoreText(restores, node) ?? `${node} restored no snapshot while it ran`,
      ...(version === undefined ? [] : [`${node} ran version ${version} of the code`]),
      ...hits.slice(-MAX_FAULTS).map(({ fault, fromMs }) => {
        const detail = faultDetail(fault);
        const how = detail === '' ? '' : ` (${detail})`;
        return `fault at ${secondsText(fromMs)}: ${faultName(fault)}${how}`;
      }),
    ];
    return { text: `Before that, at ${node}:`, details };
  });
}
