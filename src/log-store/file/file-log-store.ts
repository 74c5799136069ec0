/** `FileLogStore`: a durable log store in files of its own. It needs no driver. */
import { optionNames, checkKnownOptions } from '../../base/index.ts';
import { BackedLogStore } from '../backed-log-store.ts';
import { BlockBackend } from '../block-backend.ts';
import { storePath } from '../data-directory.ts';
import { setLocation } from '../store-location.ts';
import { FileMedium } from './file-medium.ts';

export interface FileLogStoreOptions {
  /**
   * A directory for this store alone. It is created when missing, and so are the directories above
   * it. It may also be a data directory of `holdfast serve` or `holdfast snapshot restore`.
   */
  readonly path: string;
}

const NAMES = optionNames<FileLogStoreOptions>({ path: true });

/**
 * Keeps a node's log in files: each write is appended to a file and synced, on another thread. No
 * other package has to be installed. The directory is locked while the store is open.
 *
 * @example
 * const store = new FileLogStore({ path: 'data/a' });
 */
export class FileLogStore extends BackedLogStore {
  constructor(options: FileLogStoreOptions) {
    checkKnownOptions('FileLogStore', options, NAMES);
    const path = storePath(options.path, 'file');
    super(new BlockBackend(new FileMedium({ path })));
    setLocation(this, 'file', path);
  }
}
