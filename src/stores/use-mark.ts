/** The file that says who has run on a data directory or a store, and how. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError, messageOf } from '../base/index.ts';
import { SERVICE_FILES } from '../log-store/data-directory.ts';
import { replaceFile } from '../log-store/directory.ts';
import type { StoreLocation } from '../log-store/store-location.ts';

/** Releases share the file, so it may only gain members. */
export interface Mark {
  /** Absent for a node that is no service. */
  readonly service?: string | undefined;
  /** Whether production has ever run there; absent if release 0.8.0 may have done that. */
  readonly isOfProduction?: boolean | undefined;
  /** Whether the last node, that of one machine, has saved backups. */
  readonly hasBackups?: boolean;
}

export interface Use extends Mark {
  /** The directory or the store. */
  readonly place: string;
  readonly file: string;
}

/** A data directory, or a store outside one. */
export type Marked = Pick<StoreLocation, 'path'> & Partial<StoreLocation>;

export function markFile({ kind, path }: Marked): string {
  return kind === 'sqlite' ? `${path}-holder.json` : join(path, SERVICE_FILES.mark);
}

/** @throws HoldfastError `data-directory` if the file is unreadable or damaged */
export function readUse(marked: Marked): Use | undefined {
  const file = markFile(marked);
  if (!existsSync(file)) return undefined;
  try {
    return { ...(JSON.parse(readFileSync(file, 'utf8')) as Mark), place: marked.path, file };
  } catch (cause) {
    const text = `cannot read ${file} (${messageOf(cause)}): delete it if it is damaged`;
    throw new HoldfastError('data-directory', text, { cause });
  }
}

/** Call it once the store has data, so that a first start that is killed leaves no mark. */
export function writeMark(marked: Marked, { service, isOfProduction, hasBackups }: Mark): void {
  const before = readUse(marked);
  const mark = {
    service: service ?? before?.service,
    isOfProduction: isOfProduction || (before ?? { isOfProduction }).isOfProduction,
    hasBackups,
  };
  const isSame = Object.entries(mark).every(([name, value]) => Object(before)[name] === value);
  // Processes of other users may be clients of the holder, and read it too.
  if (!isSame) replaceFile(markFile(marked), `${JSON.stringify(mark)}\n`, 0o644);
}
