/** The options of `registry.map` with the value types erased, for use inside the client. */

import type { StandardSchema } from '../../base/standard-schema.ts';
import type { CallOptions, Codec } from './common.ts';
import type { InvalidMapEntry } from './maps.ts';
import type { SessionRef } from './sessions.ts';

export interface ValueRules {
  readonly schema: StandardSchema<unknown, unknown> | undefined;
  readonly validate: ((value: never) => boolean) | undefined;
  readonly codec: Codec<unknown> | undefined;
}

export interface AnyMapOptions extends CallOptions, Partial<ValueRules> {
  readonly persist?: boolean;
  readonly prune?: boolean;
  readonly session?: SessionRef;
  readonly onInvalid?: (entry: InvalidMapEntry) => void;
}
