/** The options of the conformance suite. */
import type { LogStore } from '../contract.ts';

export type CreateStore = (directory: string) => LogStore;

interface CommonOptions {
  /** `test` of node:test, or any function that takes a name and an asynchronous function. */
  readonly test: (name: string, run: () => Promise<void>) => unknown;
  /**
   * Creates a store that keeps everything in this directory, which exists and belongs to the store
   * alone. A store on a server derives the name of its table from the directory. Called again with
   * the same directory for a second store over the same data. Must not open the store.
   */
  readonly create: CreateStore;
  /**
   * Runs many more rounds of the random cases. Default: whether HOLDFAST_CONFORMANCE_LONG is set.
   */
  readonly long?: boolean;
}

/** A store whose data survive its process. */
export interface DurableStoreOptions extends CommonOptions {
  readonly durable?: true;
  /**
   * The URL of the module that exports `create`. The crash cases import it in child processes,
   * which they kill.
   */
  readonly module: URL;
  /** The name under which `create` is exported; `createStore` by default. */
  readonly exportName?: string;
  /**
   * Damages the stored record that contains `needle`, which no other record contains. By default
   * one bit is flipped wherever `needle` is found in the directory's files. A store that compresses
   * or encrypts its data, or keeps them on a server, has to locate the record itself.
   */
  readonly damage?: (directory: string, needle: Uint8Array) => void | Promise<void>;
  /**
   * false leaves out the cases that need Linux and a C compiler: loss of data that were not synced,
   * kills at system calls, short and failed writes, a full disk. Whether the store syncs is then
   * not checked, and the name of the last case says so.
   */
  readonly systemCalls?: boolean;
  /**
   * How many bytes of snapshots or entries the store may receive, and delete again, before its
   * files must be less than half that size; 512 MiB by default. The cases end as soon as they are.
   */
  readonly freesSpaceWithinBytes?: number;
}

/**
 * A store that lives as long as its object: after `close` and a new `open` it must still hold its
 * data.
 */
export interface VolatileStoreOptions extends CommonOptions {
  readonly durable: false;
}

export type ConformanceOptions = DurableStoreOptions | VolatileStoreOptions;
