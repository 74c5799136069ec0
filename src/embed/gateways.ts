/** Loads the gateways on demand. All other files of the library import only their types. */
import type * as Etcd from '../etcd/index.ts';
import type * as EtcdSnapshot from '../etcd/snapshot/index.ts';
import type * as Http from '../http/index.ts';

interface GatewayLoaders {
  http: () => Promise<typeof Http>;
  etcd: () => Promise<typeof Etcd>;
  etcdSnapshot: () => Promise<typeof EtcdSnapshot>;
}

/** The entry for bundlers, `src/with-gateways.ts`, replaces each of these functions. */
export const gateways: GatewayLoaders = {
  http: () => import('../http/index.ts'),
  etcd: () => import('../etcd/index.ts'),
  etcdSnapshot: () => import('../etcd/snapshot/index.ts'),
};
