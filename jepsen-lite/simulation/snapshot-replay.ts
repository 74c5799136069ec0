/**
 * Checks that a registry continues alike after a restore, at many points of a run. Nodes restore
 * only a few of their snapshots, and read a small one before they apply the next command.
 */
import { messageOf } from '../../src/base/index.ts';
import type { ApplyContext } from '../../src/node/index.ts';
import type { Application } from './application.ts';
import type { Configuration } from './configuration.ts';
import { lockFault } from './lock-queues.ts';
import { ReplayProbes } from './replay-probes.ts';
import type { Violations } from './violations.ts';

/** The most snapshots of a run, and the bytes that they may have together. */
const MAX_SNAPSHOTS = 40;
const MAX_BYTES = 1_000_000;

/** What an entry does to the state. */
type Input =
  | { readonly command: Uint8Array; readonly context: ApplyContext }
  | { readonly level: number; readonly context: ApplyContext }
  | { readonly note: Uint8Array; readonly context: { index: number; time: number } };

/** Only a leader, which writes notes, asks for the date. */
const NO_CLOCK = { date: () => 0 };

export class SnapshotReplay {
  readonly #inputs: Input[] = [];
  #isRecording = true;

  /** Takes each input once, from the first node that applies it. */
  add(input: Input): void {
    if (this.#isRecording) this.#inputs.push(input);
  }

  /** Call it before nodes get edited code, on which they are meant to differ. */
  endRecording(): void {
    this.#isRecording = false;
  }

  /**
   * Replays the inputs, and returns a violation message for the first snapshot that is wrong.
   * @param isThorough whether to use `ReplayProbes`, and to take each snapshot from the previous
   * copy, so that what one has lost stays lost
   */
  async run(create: () => Application, isThorough = false): Promise<string | undefined> {
    const original = create();
    const probes = isThorough ? new ReplayProbes() : undefined;
    const inputs = this.#inputs;
    for (let at = 0, source = original; at < inputs.length;) {
      const { snapshotBytes = 0 } = original.stateMachine;
      const snapshots = Math.max(1, Math.min(MAX_SNAPSHOTS, MAX_BYTES / (snapshotBytes + 1)));
      const next = inputs.slice(at, at + Math.ceil(inputs.length / snapshots));
      const copy = create();
      const fault = await faultAfterRestore({ original, source, copy, probes }, next).catch(
        (error: unknown) => `fails: ${messageOf(error)}`,
      );
      const where = `before entry ${next[0]!.context.index}`;
      if (fault !== undefined) return `a registry that restores a snapshot from ${where} ${fault}`;
      at += next.length;
      if (isThorough) source = copy;
    }
    return undefined;
  }

  /** Replays the inputs, and returns a violation message for the first that spoils a lock. */
  checkLocks(application: Application): string | undefined {
    for (const input of this.#inputs) {
      apply(application, input);
      const fault = lockFault(application.registry!);
      if (fault !== undefined) return `after entry ${input.context.index}, ${fault}`;
    }
    return undefined;
  }
}

interface ReplayedCluster {
  readonly replay: SnapshotReplay;
  readonly violations: Violations;
  readonly configuration: Pick<Configuration, 'isThorough'>;
  createApplication(): Application;
}

/** Call it at the end of a run with a built-in workload. Users' machines have their own check. */
export async function checkSnapshots(cluster: ReplayedCluster): Promise<void> {
  const { replay, violations } = cluster;
  const { isThorough = false } = cluster.configuration;
  if (violations.isOver || cluster.createApplication().registry === undefined) return;
  const spoiled = isThorough ? replay.checkLocks(cluster.createApplication()) : undefined;
  if (spoiled !== undefined) return violations.report('lock-queues', spoiled);
  const wrong = await replay.run(() => cluster.createApplication(), isThorough);
  if (wrong !== undefined) violations.report('restore-equal', wrong);
}

interface Replicas {
  /** It never restores. */
  readonly original: Application;
  /** The original, or an equal one, whose snapshot the copy restores. */
  readonly source: Application;
  readonly copy: Application;
  readonly probes: ReplayProbes | undefined;
}

/** The source applies the inputs while its snapshot waits to be read. */
async function faultAfterRestore(
  { original, source, copy, probes }: Replicas,
  inputs: readonly Input[],
): Promise<string | undefined> {
  const snapshot = source.stateMachine.snapshot();
  const results = inputs.map((input) => apply(original, input));
  if (source !== original) for (const input of inputs) apply(source, input);
  await copy.stateMachine.restore(snapshot);
  const differing = inputs.find((input, i) => !apply(copy, input).equals(results[i]!));
  if (differing !== undefined) return `has another result for entry ${differing.context.index}`;
  const last = inputs.at(-1)!;
  const after = `after entry ${last.context.index}`;
  if ((await copy.hash()) !== (await original.hash())) return `has another state ${after}`;
  for (const [i, input] of inputs.entries()) {
    if ('command' in input) probes?.applied(input.command, results[i]!);
  }
  const other = 'command' in last ? probes?.difference(original, copy, last.context) : undefined;
  return other && `has other ${other} ${after}`;
}

function apply(application: Application, input: Input): Buffer {
  const { stateMachine } = application;
  const { index, time } = input.context;
  if ('command' in input) return Buffer.from(stateMachine.apply(input.command, input.context));
  if ('level' in input) stateMachine.levelRaised?.(input.level, input.context);
  else application.notes?.(NO_CLOCK).read(input.note, time, index);
  return Buffer.alloc(0);
}
