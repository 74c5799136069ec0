/**
 * Checks that a registry continues alike after a restore, at many points of a run. Nodes restore
 * only a few of their snapshots, and read a small one before they apply the next command.
 */
import { messageOf } from '../../src/base/index.ts';
import type { ApplyContext } from '../../src/node/index.ts';
import type { Application } from './application.ts';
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

  /** Replays the inputs, and returns a violation message for the first snapshot that is wrong. */
  async run(create: () => Application): Promise<string | undefined> {
    const original = create();
    const inputs = this.#inputs;
    for (let at = 0; at < inputs.length;) {
      const { snapshotBytes = 0 } = original.stateMachine;
      const snapshots = Math.max(1, Math.min(MAX_SNAPSHOTS, MAX_BYTES / (snapshotBytes + 1)));
      const next = inputs.slice(at, at + Math.ceil(inputs.length / snapshots));
      const fault = await faultAfterRestore(original, create(), next).catch(
        (error: unknown) => `fails: ${messageOf(error)}`,
      );
      const where = `before entry ${next[0]!.context.index}`;
      if (fault !== undefined) return `a registry that restores a snapshot from ${where} ${fault}`;
      at += next.length;
    }
    return undefined;
  }
}

interface ReplayedCluster {
  readonly replay: SnapshotReplay;
  readonly violations: Violations;
  createApplication(): Application;
}

/** Call it at the end of a run with a built-in workload. Users' machines have their own check. */
export async function checkSnapshots(cluster: ReplayedCluster): Promise<void> {
  const { replay, violations } = cluster;
  if (violations.isOver || cluster.createApplication().registry === undefined) return;
  const wrong = await replay.run(() => cluster.createApplication());
  if (wrong !== undefined) violations.report('restore-equal', wrong);
}

/** The original applies the inputs while its snapshot waits to be read. */
async function faultAfterRestore(
  original: Application,
  copy: Application,
  inputs: readonly Input[],
): Promise<string | undefined> {
  const snapshot = original.stateMachine.snapshot();
  const results = inputs.map((input) => apply(original, input));
  await copy.stateMachine.restore(snapshot);
  const differing = inputs.find((input, i) => !apply(copy, input).equals(results[i]!));
  if (differing !== undefined) return `has another result for entry ${differing.context.index}`;
  if ((await copy.hash()) === (await original.hash())) return undefined;
  return `has another state after entry ${inputs.at(-1)!.context.index}`;
}

function apply(application: Application, input: Input): Buffer {
  const { stateMachine } = application;
  const { index, time } = input.context;
  if ('command' in input) return Buffer.from(stateMachine.apply(input.command, input.context));
  if ('level' in input) stateMachine.levelRaised?.(input.level, input.context);
  else application.notes?.(NO_CLOCK).read(input.note, time, index);
  return Buffer.alloc(0);
}
