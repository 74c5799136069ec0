/** Rewrites the record of this process's epoch, which shows that its cluster lives. */
import { ownerName } from './catalog.ts';
import type { BackupContext } from './context.ts';
import { recordText, type OwnerRecord } from './record.ts';

export const HEARTBEAT_MS = 10_000;
/** Some providers allow one write a second to a key. */
export const SAME_KEY_MS = 1_200;
/** The next heartbeat does not wait any longer for one without a response. */
const DEADLINE_MS = 5_000;

export class Heartbeat {
  readonly #context: BackupContext;
  #held: { readonly record: OwnerRecord; readonly signal: AbortSignal } | undefined;
  /** The record as the storage is known to have it. */
  #stored: OwnerRecord | undefined;
  #beats = 0;
  #wroteAtMs = -Infinity;
  #cancelTimer: () => void = () => undefined;

  constructor(context: BackupContext) {
    this.#context = context;
  }

  /** The record that this process writes, or has written last. */
  get record(): OwnerRecord | undefined {
    return this.#held?.record;
  }

  /** Whether the storage shows whose the held epoch is, which a backup must wait for. */
  get isRecorded(): boolean {
    return identity(this.#stored) === identity(this.#held?.record);
  }

  /** Call it after this process has created a record. */
  claimed(): void {
    this.#wroteAtMs = this.#context.environment.now();
  }

  /** Writes `record` in place of `stored`, until the signal aborts or another one is held. */
  hold(record: OwnerRecord, stored: OwnerRecord, signal: AbortSignal): void {
    const before = this.#held;
    const isSameEpoch = before?.record.epoch === record.epoch;
    this.#held = { record, signal };
    this.#stored = stored;
    this.#beats = Math.max(stored.beat, isSameEpoch ? this.#beats : 0);
    if (isSameEpoch && before.signal === signal) return;
    const pauseMs = this.isRecorded ? HEARTBEAT_MS : SAME_KEY_MS;
    this.#beatAt(this.#wroteAtMs + pauseMs);
  }

  /** Changes what the next heartbeats say. */
  amend(change: Partial<OwnerRecord>): void {
    this.#held &&= { ...this.#held, record: { ...this.#held.record, ...change } };
  }

  release(): void {
    this.#cancelTimer();
    this.#held = undefined;
  }

  #beatAt(atMs: number): void {
    const { environment, closed } = this.#context;
    this.#cancelTimer();
    if (closed.aborted) return;
    const inMs = Math.max(0, atMs - environment.now());
    this.#cancelTimer = environment.setTimer(inMs, () => void this.#beat());
  }

  async #beat(): Promise<void> {
    const { environment, storage, attempt, closed } = this.#context;
    if (this.#held === undefined || this.#held.signal.aborted) return;
    const record = { ...this.#held.record, beat: ++this.#beats };
    const begunAtMs = environment.now();
    this.#beatAt(begunAtMs + DEADLINE_MS);
    const isWritten = await attempt('heartbeat', closed, () =>
      storage.write(ownerName(record.epoch), recordText(record), closed),
    );
    if (this.#held?.record.epoch !== record.epoch) return;
    const soonMs = environment.now() + SAME_KEY_MS;
    if (!isWritten) return this.#beatAt(soonMs);
    this.#stored = record;
    this.#wroteAtMs = environment.now();
    this.#beatAt(this.isRecorded ? Math.max(soonMs, begunAtMs + HEARTBEAT_MS) : soonMs);
  }
}

function identity(record: OwnerRecord | undefined): string {
  return [record?.clusterId, record?.secrets].join();
}
