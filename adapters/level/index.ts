/// <reference types="node" preserve="true" />
/** `LevelLogStore`: a log store in a LevelDB directory. Needs the package `classic-level`. */
import { ClassicLevel } from 'classic-level';
import { optionNames, checkKnownOptions } from '../../src/base/index.ts';
import { BackedLogStore, BlockBackend, setLocation, storePath } from '../../src/log-store/index.ts';
import { LevelMedium } from './level-medium.ts';

export interface LevelLogStoreOptions {
  /**
   * The database's directory. It must be empty or contain such a store, and is created when
   * missing.
   */
  readonly path: string;
}

const NAMES = optionNames<LevelLogStoreOptions>({ path: true });

/**
 * Keeps a node's log in a LevelDB: one batch and one fsync per write, off the main thread, entries
 * in blocks of up to 256 KiB. The directory is locked as long as it is open.
 *
 * @example
 * const store = new LevelLogStore({ path: 'data/a' });
 */
export class LevelLogStore extends BackedLogStore {
  constructor(options: LevelLogStoreOptions) {
    checkKnownOptions('LevelLogStore', options, NAMES);
    const path = storePath(options.path, 'level');
    super(new BlockBackend(new LevelMedium({ ClassicLevel, path, sync: true })));
    setLocation(this, 'level', path);
  }
}
