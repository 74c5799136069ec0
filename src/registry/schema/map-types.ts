/** Named maps. Each has its own keys, and options that all replicas agree on. */
import type { ByteString, Revision } from './basics.ts';

export interface MapOptions {
  /** If false, the map is dropped as soon as no session has it open. */
  readonly persist: boolean;
  /** If true, an entry is deleted when the session that put it ends. */
  readonly prune: boolean;
}

/** Names a map. With `created` above 0, only the map created at that revision is meant. */
export interface MapRef {
  readonly map: ByteString;
  /**
   * The revision that created the map; 0 for any. If the map was dropped and created again since,
   * the command is rejected.
   */
  readonly created: Revision;
}

/** `openMap` and `detachMap` need an acting session, and so does `mapPut` in a map that prunes. */
export type MapCommand =
  /**
   * Opens the map for the acting session. With `created` 0, a missing map is created. An existing
   * map must have the same options, or the command is rejected.
   */
  | ({ readonly type: 'openMap' } & MapRef & MapOptions)
  /** Closes the map for the acting session. */
  | ({ readonly type: 'detachMap' } & MapRef)
  /** Removes the map with all its entries, even while sessions have it open. */
  | ({ readonly type: 'dropMap' } & MapRef)
  | ({
      readonly type: 'mapPut';
      readonly key: ByteString;
      readonly value: Uint8Array;
    } & MapRef)
  /** Removing a key that is absent succeeds and changes nothing. */
  | ({ readonly type: 'mapRemove'; readonly key: ByteString } & MapRef);

/**
 * The result of `openMap`. `mapPut` and `mapRemove` return the same results as commands on keys.
 */
export type MapResult = {
  readonly type: 'map';
  readonly revision: Revision;
  readonly existed: boolean;
  /** The revision at which the map was created. It distinguishes maps that had the same name. */
  readonly created: Revision;
};
