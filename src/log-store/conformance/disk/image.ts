/** A disk image: the files and directories that a crash leaves behind. */
import { mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FileChange, Symlink } from './trace.ts';

/** The content of a file, as the last of a chain of changes. */
export interface Content {
  readonly previous: Content | undefined;
  readonly change: FileChange;
  /** Identifies this version of the content: equal keys mean equal bytes. */
  readonly key: number;
}

export interface Image {
  /** The paths of the directories, parents before their subdirectories. */
  readonly directories: readonly string[];
  /** The content of each file by its path; undefined for an empty file. */
  readonly files: ReadonlyMap<string, Content | undefined>;
  readonly links: ReadonlyMap<string, Symlink>;
  /**
   * Descriptions of the system calls whose effect the crash has lost, for each file or directory.
   */
  readonly lost: readonly string[];
}

/** Returns a key for deduplicating images: equal keys mean equal images. */
export function keyOf({ directories, files, links }: Image): string {
  return [
    ...directories,
    ...[...files].map(([path, one]) => `${path} ${one?.key}`),
    ...[...links].map(([path, { target }]) => `${path} -> ${target}`),
  ].join('\n');
}

/** Rebuilds a file's content up to the last byte ever written, without any preallocated zeros. */
function writtenBytes(content: Content | undefined): Buffer {
  const changes: FileChange[] = [];
  for (let one = content; one !== undefined && one.change.size > 0; one = one.previous) {
    changes.push(one.change);
  }
  const result = Buffer.alloc(Math.max(0, ...changes.map(({ at, bytes }) => at + bytes.length)));
  let end = 0;
  for (const { size, at, bytes } of changes.toReversed()) {
    if (size < end) result.fill(0, size, end);
    result.set(bytes, at);
    end = Math.min(size, result.length);
  }
  return result.subarray(0, end);
}

/** Creates the files of the image in an empty directory. */
export function writeImage({ directories, files, links }: Image, directory: string): void {
  for (const path of directories) mkdirSync(join(directory, path), { mode: 0o700 });
  for (const [path, content] of files) {
    const bytes = writtenBytes(content);
    writeFileSync(join(directory, path), bytes, { mode: 0o600 });
    const size = content?.change.size ?? 0;
    if (size > bytes.length) truncateSync(join(directory, path), size);
  }
  for (const [path, { target, isFromRoot }] of links) {
    symlinkSync(isFromRoot ? join(directory, target) : target, join(directory, path));
  }
}
