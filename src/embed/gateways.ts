/** Loads the gateways on demand. All other files of the library import only their types. */
import type * as Etcd from '../gateways/etcd/index.ts';
import type * as EtcdSnapshot from '../gateways/etcd/snapshot/index.ts';
import type * as Http from '../gateways/http/index.ts';

interface GatewayLoaders {
  http: () => Promise<typeof Http>;
  etcd: () => Promise<typeof Etcd>;
  etcdSnapshot: () => Promise<typeof EtcdSnapshot>;
}

/**
 * Loads each gateway with `import()`. `src/with-gateways.ts`, the entry point for bundlers and
 * `require`, replaces these loaders.
 */
export const gateways: GatewayLoaders = {
  http: () => import('../gateways/http/index.ts'),
  etcd: () => import('../gateways/etcd/index.ts'),
  etcdSnapshot: () => import('../gateways/etcd/snapshot/index.ts'),
};
