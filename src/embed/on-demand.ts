/**
 * Loads the parts that only some nodes use. A node loads what its options need at its start, since
 * a deploy may replace the package's files while it runs.
 */
import type * as Backups from '../backups/index.ts';
import type * as Etcd from '../gateways/etcd/index.ts';
import type * as EtcdSnapshot from '../gateways/etcd/snapshot/index.ts';
import type * as Http from '../gateways/http/index.ts';

interface Loaders {
  backups: () => Promise<typeof Backups>;
  http: () => Promise<typeof Http>;
  etcd: () => Promise<typeof Etcd>;
  etcdSnapshot: () => Promise<typeof EtcdSnapshot>;
}

/** `src/preloaded.ts`, the entry point for bundlers and `require`, replaces these loaders. */
export const onDemand: Loaders = {
  backups: () => import('../backups/index.ts'),
  http: () => import('../gateways/http/index.ts'),
  etcd: () => import('../gateways/etcd/index.ts'),
  etcdSnapshot: () => import('../gateways/etcd/snapshot/index.ts'),
};
