/** A state machine that remembers how often it saw each command. */
import type {
  ApplyContext,
  LeaderSide,
  SnapshotContext,
  StateMachine,
} from '../../../src/node/index.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const bytes = (text: string): Uint8Array => encoder.encode(text);
export const text = (data: Uint8Array): string => decoder.decode(data);

interface MachineState {
  readonly counts: [string, number][];
  readonly lastTime: number;
  readonly filler: string;
}

export interface Applied {
  readonly index: number;
  readonly command: string;
  readonly time: number;
}

/** Commands are texts; `throw...` throws, `fill:<n>` makes the state n bytes bigger. */
export class CountingMachine implements StateMachine {
  counts: Map<string, number> = new Map();
  /** For checks: the index and command of everything that this run applied or restored. */
  readonly applied: Applied[] = [];
  onApply: ((applied: Applied) => void) | undefined;
  lastTime = 0;
  filler = '';
  restores = 0;
  /** The levels that it was notified of, each with the log index of the notification. */
  readonly levels: string[] = [];
  /** Commands applied here whose result no local caller awaited. */
  readonly unawaited: string[] = [];
  readonly leaderSide: LeaderSide | undefined;
  readonly version: number | undefined;
  /** The active versions at commands and snapshots, as `version@index` where it changed. */
  readonly versions: string[] = [];
  readonly snapshotVersions: (number | undefined)[] = [];

  constructor(leaderSide?: LeaderSide, version?: number) {
    this.leaderSide = leaderSide;
    this.version = version;
  }

  apply(command: Uint8Array, context: ApplyContext): Uint8Array {
    const name = text(command);
    const { version, index } = context;
    if (this.versions.at(-1)?.split('@')[0] !== String(version)) {
      this.versions.push(`${version}@${index}`);
    }
    if (name.startsWith('throw')) throw new Error(`refuses ${name}`);
    if (name.startsWith('fill:')) this.filler = 'x'.repeat(Number(name.slice(5)));
    const count = (this.counts.get(name) ?? 0) + 1;
    this.counts.set(name, count);
    this.lastTime = context.time;
    const applied = { index: context.index, command: name, time: context.time };
    this.applied.push(applied);
    this.onApply?.(applied);
    return bytes(`${name}#${count}@${context.index}`);
  }

  applyUnanswered(command: Uint8Array, context: ApplyContext): void {
    this.unawaited.push(text(command));
    this.apply(command, context);
  }

  levelRaised(level: number, { index }: ApplyContext): void {
    this.levels.push(`${level}@${index}`);
  }

  query(request: Uint8Array): Uint8Array {
    return bytes(String(this.counts.get(text(request)) ?? 0));
  }

  get snapshotBytes(): number {
    return this.filler.length;
  }

  async *snapshot(context?: SnapshotContext): AsyncGenerator<Uint8Array> {
    this.snapshotVersions.push(context?.version);
    const { lastTime, filler } = this;
    const state: MachineState = { counts: [...this.counts], lastTime, filler };
    const all = bytes(JSON.stringify(state));
    const length = Math.max(100, Math.ceil(all.length / 100));
    for (let at = 0; at < all.length; at += length) yield all.subarray(at, at + length);
  }

  async restore(chunks: AsyncIterable<Uint8Array>, context?: SnapshotContext): Promise<void> {
    this.snapshotVersions.push(context?.version);
    let all = '';
    for await (const chunk of chunks) all += text(chunk);
    const state = JSON.parse(all) as MachineState;
    this.counts = new Map(state.counts);
    this.lastTime = state.lastTime;
    this.filler = state.filler;
    this.restores += 1;
  }

  digest(): string {
    return JSON.stringify([...this.counts]);
  }
}
