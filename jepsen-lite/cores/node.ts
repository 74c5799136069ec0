/** One core with its disk. It carries out the core's output, and each slow part waits its turn. */
import { invariant } from '../../src/base/index.ts';
import { NO_BYTES, Raft } from '../../src/raft/index.ts';
import type {
  Entry,
  FetchRequest,
  LogIndex,
  Membership,
  Message,
  NodeId,
  Output,
  PersistRequest,
  RaftOptions,
  SnapshotChunkRequest,
  SnapshotMeta,
  SnapshotReadRequest,
} from '../../src/raft/index.ts';
import type { RandomSource } from '../simulation/random.ts';
import { CoreDisk } from './disk.ts';
import type { CoreSafety } from './safety.ts';

/** A snapshot has this many chunks of one byte. */
const CHUNKS = 3;
const CHUNK = Uint8Array.of(0);
const RECENT_MEMBERSHIPS = 4;

export interface CoreHost {
  readonly dice: RandomSource;
  readonly safety: CoreSafety;
  readonly options: Omit<RaftOptions, 'id' | 'storeId'>;
  send(message: Message): void;
  /** The node has changed its role, leader or membership, or has sent a rare message. */
  stirred(node: CoreNode): void;
}

export class CoreNode {
  readonly id: NodeId;
  disk: CoreDisk;
  raft: Raft | undefined = undefined;
  /** The last index in its state. */
  applied = 0;
  /** The number of faults that stop its disk, and its clock. */
  readonly stops = { disk: 0, clock: 0 };
  readonly #host: CoreHost;
  /** The pending writes, each with the messages that wait for it. */
  #writes: { readonly request: PersistRequest; readonly messages: Message[] }[] = [];
  /** Other work of the disk, which ends in any order. */
  #tasks: ((raft: Raft) => void)[] = [];
  #staged = { index: 0, chunks: 0 };
  /** Newest first. */
  #memberships: readonly Membership[] = [];

  constructor(id: NodeId, host: CoreHost) {
    this.id = id;
    this.#host = host;
    this.disk = new CoreDisk(id);
    host.safety.addDisk(this.disk);
  }

  get isWriting(): boolean {
    return this.#writes.length > 0;
  }

  get hasWork(): boolean {
    if (this.raft?.hasOutput() === true) return true;
    return this.stops.disk === 0 && this.#writes.length + this.#tasks.length > 0;
  }

  start(): void {
    if (this.raft !== undefined) return;
    const recovered = this.disk.open();
    this.#host.safety.log.opened(this.id, recovered);
    this.applied = recovered.snapshot?.index ?? 0;
    this.raft = new Raft(
      { ...this.#host.options, id: this.id, storeId: this.disk.storeId },
      recovered,
    );
    this.#memberships = [this.raft.membership];
  }

  /** Some of the pending writes reach the disk first. */
  crash(): void {
    const kept = this.#writes.slice(0, this.#host.dice.below(this.#writes.length + 1));
    for (const { request } of kept) this.#store(request);
    this.raft = undefined;
    this.#writes = [];
    this.#tasks = [];
    this.#staged = { index: 0, chunks: 0 };
  }

  wipe(): void {
    this.crash();
    this.disk = new CoreDisk(`${this.disk.storeId}'`);
    this.#host.safety.addDisk(this.disk);
    this.#host.safety.log.forget(this.id);
  }

  /** Does nothing if the node is down. The output waits, so that several inputs may share it. */
  input(give: (raft: Raft) => unknown): void {
    const { raft } = this;
    if (raft === undefined) return;
    give(raft);
    const before = this.#memberships[0]!;
    this.#host.safety.changed(this.id, raft, before);
    if (raft.membership === before) return;
    this.#memberships = [raft.membership, ...this.#memberships].slice(0, RECENT_MEMBERSHIPS);
  }

  /** Takes one step of what `hasWork` promises. */
  work(): void {
    const { dice } = this.#host;
    const [writes, tasks] = [this.#writes.length, this.#tasks.length];
    const hasDiskWork = this.stops.disk === 0 && writes + tasks > 0;
    this.input((raft) => {
      if (raft.hasOutput() && (!hasDiskWork || dice.chance(0.8))) this.#execute(raft);
      else if (dice.below(writes + tasks) < writes)
        this.#finishWrites(raft, dice.below(writes) + 1);
      else this.#tasks.splice(dice.below(tasks), 1)[0]!(raft);
    });
  }

  /** Begins to save a snapshot of the state, and then to compact the log. */
  takeSnapshot(): void {
    const { raft, disk } = this;
    const entry = disk.entryAt(this.applied);
    if (raft === undefined || entry === undefined || entry.index <= raft.snapshotIndex) return;
    const { index, term, time } = entry;
    const meta = { index, term, time, membership: raft.membershipAt(index) };
    this.#tasks.push(() => {
      if (!this.#save(meta)) return;
      raft.snapshotSaved(meta);
      raft.compact(Math.max(0, index - this.#host.dice.pick([0, 0, 1, 5])) as LogIndex);
    });
  }

  #save(meta: SnapshotMeta): boolean {
    if (meta.index <= (this.disk.snapshot?.index ?? 0)) return false;
    this.disk.save(meta);
    this.#host.safety.log.snapshotSaved(this.id, meta);
    return true;
  }

  #store(request: PersistRequest): void {
    this.disk.write(request);
    this.#host.safety.log.durable(this.id, request);
  }

  #finishWrites(raft: Raft, count: number): void {
    const done = this.#writes.splice(0, count);
    for (const { request } of done) this.#store(request);
    raft.persisted(done.at(-1)!.request.token);
    for (const { messages } of done) for (const message of messages) this.#send(message);
  }

  #send(message: Message): void {
    const { type } = message;
    this.#host.safety.sent(message, this.raft!, this.#memberships);
    this.#host.send(message);
    if (/^(vote|snapshot|timeout)/.test(type)) this.#host.stirred(this);
  }

  #execute(raft: Raft): void {
    const { safety } = this.#host;
    const output = raft.takeOutput();
    if (output.persist !== undefined) {
      safety.log.asked(this.id, output.persist);
      this.#writes.push({ request: output.persist, messages: [] });
    }
    for (const message of output.sendNow) this.#send(message);
    if (this.isWriting) this.#writes.at(-1)!.messages.push(...output.sendAfterPersist);
    else for (const message of output.sendAfterPersist) this.#send(message);
    this.#apply(raft, output);
    for (const read of output.reads) {
      safety.readEnded(this.id, read.context, read.type === 'ready' ? read.index : undefined);
    }
    for (const one of output.fetch) this.#tasks.push(() => this.#fetch(raft, one));
    for (const one of output.snapshotReads) this.#tasks.push(() => this.#readChunk(raft, one));
    for (const one of output.snapshotChunks) this.#tasks.push(() => this.#stage(raft, one));
    if (output.events.length > 0) this.#host.stirred(this);
  }

  #apply(raft: Raft, { restore, committed }: Output): void {
    if (restore !== undefined) {
      const isNext = restore.index > this.applied && restore.index <= this.disk.snapshot!.index;
      invariant(isNext, 'only a newer, durable snapshot is restored');
      this.applied = restore.index;
    }
    for (const { index, term } of committed) {
      invariant(index === ++this.applied, 'entries are applied in order, each once');
      // `CoreSafety` has checked the quorum.
      this.#host.safety.log.applied(this.id, index, term, () => true);
    }
    raft.applied(this.applied as LogIndex);
  }

  #fetch(raft: Raft, request: FetchRequest): void {
    const entries: Entry[] = [];
    for (let index: number = request.from, bytes = 0; index <= request.through; index++) {
      const entry = this.disk.entryAt(index);
      bytes += entry?.data.length ?? 0;
      if (entry === undefined || (entries.length > 0 && bytes > request.maxBytes)) break;
      entries.push(entry);
    }
    raft.entriesFetched(request, entries.length > 0 ? entries : undefined);
  }

  #readChunk(raft: Raft, request: SnapshotReadRequest): void {
    const { to, term, snapshot, offset } = request;
    const isCurrent = snapshot.index === this.disk.snapshot?.index;
    const [data, last] = [offset < CHUNKS ? CHUNK : NO_BYTES, offset >= CHUNKS - 1];
    const chunk = { from: this.id, to, term, snapshot, offset, data, last };
    if (isCurrent) this.#send({ type: 'snapshotChunkRequest', ...chunk });
    raft.snapshotChunkSent(request, isCurrent ? 'sent' : 'failed');
  }

  #stage(raft: Raft, chunk: SnapshotChunkRequest): void {
    const { snapshot, offset, data, last } = chunk;
    const held = this.#staged.index === snapshot.index ? this.#staged.chunks : 0;
    const nextOffset = offset === held ? held + data.length : held;
    const complete = offset === held && last;
    this.#staged = { index: snapshot.index, chunks: complete ? 0 : nextOffset };
    if (complete) this.#save(snapshot);
    raft.snapshotChunkStaged(chunk, { nextOffset, complete });
  }
}
