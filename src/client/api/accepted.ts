import type { JsonValue } from './common.ts';

/**
 * What a write accepts for values of the type `T`. If that covers all of JSON, it accepts any
 * object too, since TypeScript does not count an `interface` as a `JsonValue`.
 */
export type Accepted<T> =
  | T
  | (((value: T) => void) extends (value: JsonValue) => void ? object : never);
