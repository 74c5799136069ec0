/** The limits of a cluster, which operators can read and change. */

import type { RegistryLimits } from '../../registry/schema/index.ts';
import type { CallOptions } from './common.ts';
import type { ReadOptions } from './keys.ts';

/** The limits that the cluster applies to every command; see `RegistryLimits`. */
export interface ClusterLimits {
  /** Returns the active limits. */
  get(options?: ReadOptions): Promise<RegistryLimits>;
  /**
   * Changes the given limits for the whole cluster, effective immediately, and resolves to all
   * active limits. Existing data above a lowered limit is kept. Rejects with `invalid-argument` for
   * limits that are invalid or contradict each other, and with `invalid-command` while the cluster
   * is at level 1.
   *
   * @example
   * await registry.limits.set({ maxValueBytes: 4 * 1_048_576 });
   */
  set(changes: Partial<RegistryLimits>, options?: CallOptions): Promise<RegistryLimits>;
}
