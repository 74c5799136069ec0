/** What users implement, with the members of today only. */
import * as hf from 'holdfast';
import { LevelLogStore, type LevelLogStoreOptions } from 'holdfast/adapters/level';
import { SqliteLogStore, type SqliteLogStoreOptions } from 'holdfast/adapters/sqlite';
import { bytes, is, some } from './options.ts';

// What users write themselves.
export class Env implements hf.Environment, hf.ClientEnvironment {
  now(): number {
    return 0;
  }
  setTimer(delayMs: number, callback: () => void): () => void {
    return () => void [delayMs, callback];
  }
  defer(callback: () => void): void {
    callback();
  }
  random(): number {
    return 0;
  }
  newId(): string {
    return '';
  }
  log(level: hf.LogLevel, line: string): void {
    is<'debug' | 'info' | 'warn' | 'error'>(level);
    is<string>(line);
  }
}
export class Machine implements hf.StateMachine {
  readonly snapshotBytes = 1;
  readonly configuration = 'a=1';
  readonly leaderSide: hf.LeaderSide = {
    opening: () => undefined,
    elected(time: number) {
      void time;
    },
    deposed() {},
    query: (request: Uint8Array, time: number) => (time > 0 ? request : bytes),
    due: (time: number) => (time > 0 ? bytes : undefined),
  };
  apply(command: Uint8Array, context: hf.ApplyContext): Uint8Array {
    is<number>(context.index + context.term + context.time);
    return command;
  }
  applyUnanswered(command: Uint8Array, context: hf.ApplyContext): void {
    void [command, context];
  }
  query(request: Uint8Array): Uint8Array {
    return request;
  }
  async *snapshot(): AsyncIterable<Uint8Array> {
    yield bytes;
  }
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) is<Uint8Array>(chunk);
  }
}
export class Medium implements hf.BlockMedium {
  readonly kind = 'mine';
  readonly detectsLostTail = false;
  readonly copiesChunks = false;
  readonly markPath = '';
  readonly mostCleared = 1;
  open(identity: Uint8Array): readonly string[] {
    return [String(identity)];
  }
  getRecord(name: hf.RecordName): Uint8Array | undefined {
    is<'identity' | 'metadata' | 'head' | 'snapshot'>(name);
    return undefined;
  }
  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): void {
    visit(1, bytes);
  }
  readBlock(first: number): Uint8Array | undefined {
    void first;
    return undefined;
  }
  commit({ records, removed, added }: hf.BlockChange): void {
    is<readonly hf.StoredRecord[]>(records);
    for (const one of records) is<[hf.RecordName, Uint8Array]>([one.name, one.bytes]);
    for (const one of removed satisfies readonly hf.KeyRange[])
      is<readonly number[]>([one.from, one.through, ...one.keys]);
    for (const one of added satisfies readonly hf.Block[])
      is<[number, number, Uint8Array]>([one.first, one.last, one.bytes]);
  }
  snapshotIds(): readonly number[] {
    return [];
  }
  putChunk(id: number, position: number, chunk: Uint8Array): void {
    void [id, position, chunk];
  }
  readChunk(id: number, position: number): Uint8Array | undefined {
    void [id, position];
    return undefined;
  }
  deleteChunks(id: number): void {
    void id;
  }
  close(): void {}
  destroy(): void {}
}
export class Backend implements hf.LogBackend {
  readonly kind = 'mine';
  open(newStoreId: string, visit: (entry: hf.Entry) => void): hf.StoredState {
    void visit;
    return {
      storeId: newStoreId,
      metadata: undefined,
      snapshot: some<hf.StoredSnapshot>(),
      nextSnapshotId: 1,
      repaired: [],
    };
  }
  commit({ metadata, truncateFrom, entries, compactThrough }: hf.LogChange): void {
    is<readonly unknown[]>([metadata, truncateFrom, entries, compactThrough]);
  }
  read(from: number, through: number, maxBytes: number): readonly hf.Entry[] {
    void [from, through, maxBytes];
    return [];
  }
  putChunk(id: number, position: number, data: Uint8Array): void {
    void [id, position, data];
  }
  commitSnapshot({ id, size, meta }: hf.StoredSnapshot): void {
    is<[number, number, hf.SnapshotMeta]>([id, size, meta]);
  }
  readChunk(id: number, position: number): Uint8Array {
    void [id, position];
    return bytes;
  }
  deleteChunks(id: number): void {
    void id;
  }
  close(): void {}
  destroy(): void {}
}
export class Store implements hf.LogStore {
  readonly kind = 'mine';
  readonly inner = new hf.BackedLogStore(new hf.BlockBackend(new Medium()));
  open(options: hf.OpenOptions): Promise<hf.RecoveredLog> {
    is<string>(options.newStoreId);
    return this.inner.open(options);
  }
  write(batch: hf.WriteBatch): Promise<void> {
    is<readonly unknown[]>([
      batch.metadata,
      batch.truncateFrom,
      batch.entries,
      batch.compactThrough,
    ]);
    return this.inner.write(batch);
  }
  storeEntries(entries: readonly hf.Entry[]): Promise<hf.LogIndex> {
    return this.inner.storeEntries(entries);
  }
  storeMetadata(metadata: hf.Metadata): Promise<void> {
    return this.inner.storeMetadata(metadata);
  }
  deleteRange(from: hf.LogIndex, through: hf.LogIndex): Promise<void> {
    return this.inner.deleteRange(from, through);
  }
  getEntry(index: hf.LogIndex): Promise<hf.Entry | undefined> {
    return this.inner.getEntry(index);
  }
  slice(from: hf.LogIndex, through: hf.LogIndex, maxBytes: number): Promise<readonly hf.Entry[]> {
    return this.inner.slice(from, through, maxBytes);
  }
  lastEntry(): Promise<hf.Entry | undefined> {
    return this.inner.lastEntry();
  }
  lastIndex(): hf.LogIndex {
    return this.inner.lastIndex();
  }
  firstIndex(): hf.LogIndex {
    return this.inner.firstIndex();
  }
  hasData(): boolean {
    return this.inner.hasData();
  }
  getMetadata(): hf.Metadata {
    return this.inner.getMetadata();
  }
  saveSnapshot(meta: hf.SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.inner.saveSnapshot(meta, chunks);
  }
  async openSnapshot(): Promise<hf.SnapshotReader | undefined> {
    return {
      meta: some<hf.SnapshotMeta>(),
      size: 1,
      read: async () => bytes,
      close: async () => undefined,
    };
  }
  dump(): Promise<hf.LogDump> {
    return this.inner.dump();
  }
  close(): Promise<void> {
    return this.inner.close();
  }
  destroy(): Promise<void> {
    return this.inner.destroy();
  }
}
export const upper: hf.Codec<string> = {
  encode: (value: string) => hf.codecs.text.encode(value.toUpperCase()),
  decode: (from: Uint8Array) => hf.codecs.text.decode(from),
};
is<hf.LogStore>(new Store());
is<Promise<hf.LogDump>>(hf.dumpLog(hf.logStoreOn(some<hf.ByteStore>())));
is<hf.BackedLogStore>(new hf.BackedLogStore(new Backend()));
is<hf.LogStore[]>([
  new hf.MemoryLogStore(),
  new LevelLogStore({ path: '' } satisfies LevelLogStoreOptions),
  new SqliteLogStore({ path: '', synchronous: 'full' } satisfies SqliteLogStoreOptions),
]);

// The basic interfaces and their extensions make up the whole types.
is<hf.StateMachine>(some<hf.BasicStateMachine>());
is<hf.MachineVersioning & hf.MachinePerformance & hf.MachineMemory>(some<hf.StateMachine>());
is<hf.MachineRepair & hf.MachineServerHooks>(some<hf.StateMachine>());
is<hf.BlockMedium>(some<hf.BasicBlockMedium>());
is<hf.OwnershipCheck & hf.MediumTailCheck & hf.MediumPerformance>(some<hf.BlockMedium>());
is<hf.LogStore>(
  some<hf.BasicLogStore & hf.LogStoreState & hf.LogStoreShortcuts & hf.LogStoreMaintenance>(),
);
