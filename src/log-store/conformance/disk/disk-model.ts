/**
 * Replays a trace, and tracks which changes are durable. It guarantees what POSIX does:
 *
 * - A write to a file is durable once a sync of that file, begun after the write, has ended. A
 *   write with O_DSYNC syncs its own bytes and the size of the file.
 * - A new, renamed or removed name is durable once its directory was synced.
 * - After a failed sync the kernel treats the data as written, so a second sync does not help.
 *
 * Like the usual file systems, it preserves the order of name changes within one directory.
 */
import type { Content, Image } from './image.ts';
import { ROOT } from './trace.ts';
import type { DirectoryEntry, FileChange, Symlink, TraceEvent } from './trace.ts';

/** The state of an inode: `content` for a file, `entries` for a directory. */
interface State {
  readonly content?: Content;
  readonly entries?: readonly DirectoryEntry[];
}

interface Unsynced {
  /** A description of the system call that made this unsynced change. */
  readonly call: string;
  /** The state after the change. */
  readonly state: State;
}

interface Inode {
  current: State;
  durable: State;
  unsynced: Unsynced[];
  hasFailedSync: boolean;
  /** A symbolic link never changes, so it is as durable as its name. */
  link?: Symlink;
}

/** Names the call that has changed the entries of a directory. */
function changeOfNames(
  before: readonly DirectoryEntry[],
  after: readonly DirectoryEntry[],
): string {
  const added = after.find(({ id, name }) => !before.some((e) => e.id === id && e.name === name));
  const removed = before.filter(({ name }) => !after.some((one) => one.name === name));
  if (added === undefined) return `unlink of '${removed[0]?.name}'`;
  const source = removed.find(({ id }) => id === added.id);
  if (source !== undefined) return `rename of '${source.name}' to '${added.name}'`;
  return `${added.isDirectory ? 'mkdir' : 'creation'} of '${added.name}'`;
}

/**
 * Returns the ids of the files whose last writes bypassed the preloaded library, as through a
 * memory map. Their syncs may bypass it too.
 */
function invisibleFiles(events: readonly TraceEvent[]): Set<number> {
  const ids = new Set<number>();
  for (const event of events) {
    if (event.type === 'unseen' && event.change.bytes.length > 0) ids.add(event.id);
    if (event.type === 'call') ids.delete(event.id);
  }
  return ids;
}

export class DiskModel {
  readonly #inodes = new Map<number, Inode>();
  /** For each sync in progress, by its number: the last change that it will make durable. */
  readonly #syncs = new Map<number, Unsynced | undefined>();
  readonly #invisible: ReadonlySet<number>;
  /**
   * The names of the files whose syncs cannot be observed. The model treats their data as always
   * durable. If there are such files, it treats all directory changes as durable too.
   */
  readonly invisibleNames: Set<string> = new Set();
  #call = '';
  #keys = 0;

  /** @param events the whole trace, which is then passed to `follow` one by one */
  constructor(events: readonly TraceEvent[]) {
    this.#invisible = invisibleFiles(events);
  }

  #inode(id: number): Inode {
    const empty = {};
    const known = this.#inodes.get(id);
    const inode = known ?? { current: empty, durable: empty, unsynced: [], hasFailedSync: false };
    if (known === undefined) this.#inodes.set(id, inode);
    return inode;
  }

  #changed({ content }: State, change: FileChange): State {
    return { content: { previous: content, change, key: this.#keys++ } };
  }

  follow(event: TraceEvent): void {
    if (event.type === 'mark' || event.type === 'fault') return;
    const inode = this.#inode(event.id);
    switch (event.type) {
      case 'call':
        this.#call = event.name;
        break;
      case 'list':
        this.#list(inode, event.entries);
        break;
      case 'symlink':
        inode.link = event.link;
        break;
      case 'data':
      case 'unseen': {
        const unseen = event.change.bytes.length > 0 ? 'write' : 'truncate';
        inode.hasFailedSync = false;
        const state = this.#changed(inode.current, event.change);
        this.#change(inode, event.type === 'data' ? this.#call : unseen, state);
        if (this.#invisible.has(event.id)) this.#sync(inode, inode.unsynced.at(-1));
        break;
      }
      case 'dsync':
        this.#writeSynced(inode, event.change);
        break;
      case 'sync':
        this.#syncs.set(event.number, inode.hasFailedSync ? undefined : inode.unsynced.at(-1));
        break;
      case 'synced':
        this.#sync(inode, this.#syncs.get(event.number));
        break;
      case 'sync-failed':
        inode.hasFailedSync = inode.current.content !== undefined;
        break;
    }
  }

  #list(inode: Inode, entries: readonly DirectoryEntry[]): void {
    this.#change(inode, changeOfNames(inode.current.entries ?? [], entries), { entries });
    if (this.#invisible.size > 0) this.#sync(inode, inode.unsynced.at(-1));
    for (const { id, name } of entries) if (this.#invisible.has(id)) this.invisibleNames.add(name);
  }

  #change(inode: Inode, call: string, state: State): void {
    inode.current = state;
    inode.unsynced.push({ call, state });
  }

  #sync(inode: Inode, last: Unsynced | undefined): void {
    const count = last === undefined ? 0 : inode.unsynced.indexOf(last) + 1;
    inode.durable = inode.unsynced.splice(0, count).at(-1)?.state ?? inode.durable;
  }

  #writeSynced(inode: Inode, change: FileChange): void {
    inode.current = this.#changed(inode.current, change);
    const writes = inode.unsynced.some(({ state }) => state.content!.change.bytes.length > 0);
    if (!writes) {
      inode.durable = inode.current;
      inode.unsynced = [];
      return;
    }
    inode.durable = this.#changed(inode.durable, change);
    inode.unsynced = inode.unsynced.map(({ call }) => ({ call, state: inode.current }));
  }

  /** Models the kernel writing back its whole page cache. */
  flush(): void {
    for (const inode of this.#inodes.values()) {
      this.#sync(inode, inode.unsynced.at(-1));
      inode.hasFailedSync = false;
    }
  }

  #image(stateOf: (inode: Inode) => State): Image {
    const directories: string[] = [];
    const files = new Map<string, Content | undefined>();
    const links = new Map<string, Symlink>();
    const lost: string[] = [];
    const visit = (id: number, path: string, isDirectory: boolean): void => {
      const inode = this.#inode(id);
      const state = stateOf(inode);
      if (state !== inode.current && inode.unsynced.length > 0) {
        const calls = [...new Set(inode.unsynced.map(({ call }) => call))].slice(-3).join(', ');
        lost.push(`${isDirectory ? 'directory ' : ''}'${path}' (${calls})`);
      }
      if (inode.link !== undefined) links.set(path, inode.link);
      else if (!isDirectory) files.set(path, state.content);
      else if (id !== ROOT) directories.push(path);
      for (const one of state.entries ?? []) {
        visit(one.id, id === ROOT ? one.name : `${path}/${one.name}`, one.isDirectory);
      }
    };
    visit(ROOT, '.', true);
    return { directories, files, links, lost };
  }

  /** Returns the current disk image, but with one file or directory in the given state. */
  #imageWith(inode: Inode, state: State): Image {
    return this.#image((one) => (one === inode ? state : one.current));
  }

  afterKill(): Image {
    return this.#image(({ current }) => current);
  }

  /** Returns the image after a kill that let only `count` bytes of the next write through. */
  afterTornWrite(id: number, { at, bytes }: FileChange, count: number): Image {
    const inode = this.#inode(id);
    const size = Math.max(inode.current.content?.change.size ?? 0, at + count);
    const state = this.#changed(inode.current, { size, at, bytes: bytes.subarray(0, count) });
    return { ...this.#imageWith(inode, state), lost: [] };
  }

  /** The image after a power cut that has lost all changes that were not synced. */
  afterPowerCut(): Image {
    return this.#image(({ durable }) => durable);
  }

  /** The images after power cuts that have lost only some of the changes that were not synced. */
  afterPartialLosses(): Image[] {
    const images = [this.#image(({ current, durable }) => (current.entries ? current : durable))];
    for (const inode of this.#inodes.values()) {
      if (inode.unsynced.length === 0) continue;
      images.push(this.#imageWith(inode, inode.durable));
      const reordered = this.#headerWithoutData(inode);
      if (reordered !== undefined) images.push(this.#imageWith(inode, reordered));
    }
    return images.filter(({ lost }) => lost.length > 0);
  }

  /**
   * A store may append data, and then overwrite a header that points to them. Returns the state in
   * which only the header has reached the disk.
   */
  #headerWithoutData({ unsynced, durable }: Inode): State | undefined {
    const [data, header] = unsynced.slice(-2).map(({ state }) => state.content?.change);
    if (data === undefined || header === undefined || header.bytes.length === 0) return undefined;
    const size = durable.content?.change.size ?? 0;
    if (header.at + header.bytes.length > Math.min(data.at, size)) return undefined;
    return this.#changed(durable, { ...header, size });
  }
}
