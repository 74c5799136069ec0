import { setTimeout as sleep } from 'node:timers/promises';
import { localPortsOf } from '../../../src/client/link/discovery.ts';
import { openOperatorLink } from '../../../src/embed/backends/replica/operator-link.ts';
import { Holdfast, type HoldfastNode, type ReplicaOptions } from '../../../src/index.ts';
import { DEFAULT_CLUSTER_NAME } from '../../../src/server/lifecycle/server-options.ts';
import { secretTls } from '../../../src/wire/index.ts';

/**
 * Sends the requests of `holdfast init` until a replica at `endpoints` has a cluster. Unlike the
 * command, it ends with the start, so a start that fails leaves nothing running.
 */
export async function withInit<T>(
  starting: Promise<T>,
  endpoints: readonly string[],
  options: Partial<Pick<ReplicaOptions, 'clusterName' | 'secret' | 'tls'>> = {},
): Promise<T> {
  const link = openOperatorLink(
    options.clusterName ?? DEFAULT_CLUSTER_NAME,
    secretTls(options) ?? options.tls,
  );
  const start = { isSettled: false };
  const keepAsking = async (): Promise<void> => {
    for (; !start.isSettled; await sleep(20)) {
      const results = await Promise.all(endpoints.map((endpoint) => link.ask(endpoint)));
      if (start.isSettled || results.some((one) => 'id' in one && one.hasCluster)) return;
      const chosen = endpoints[results.findIndex((one) => 'id' in one)];
      if (chosen !== undefined) await link.init(chosen);
    }
  };
  void keepAsking();
  try {
    return await starting;
  } finally {
    start.isSettled = true;
    link[Symbol.dispose]();
  }
}

/** Starts a replica, with `withInit`. It needs `listen`, or a list or range in `discover`. */
export function startWithInit(options: ReplicaOptions): Promise<HoldfastNode> {
  const { listen, discover } = options;
  const endpoints = listen ? [listen] : (localPortsOf(discover) ?? (discover as string[]));
  return withInit(Holdfast.start(options), endpoints, options);
}
