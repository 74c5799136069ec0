/** The backend of a process that stores nothing. */
import { ClusterRoute } from '../../client/cluster-route.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import type { NodeLogger } from '../../node/index.ts';
import { loggingTo } from '../client-log.ts';
import { backgroundEnvironment } from '../service/lifetime.ts';
import type { Backend } from './backend.ts';

/** Each attempt has a new link, and a handshake with a busy node may outlast the first. */
const RETRY_FACTOR = 6;

export function asClient(settings: ConnectSettings, log: NodeLogger): Backend {
  const environment = loggingTo(log, backgroundEnvironment);
  let attempts = 0;
  return {
    mode: 'client',
    description: `is a client of the cluster at ${settings.endpoints.join()}`,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: undefined },
    passing: ['connection-lost', 'timeout', 'no-quorum'],
    async open({ signal, isServer }) {
      const factor = isServer && attempts++ > 0 ? RETRY_FACTOR : 1;
      const route = new ClusterRoute({ ...settings, environment, followsReplicas: true });
      await route.reach(factor * settings.registry.requestTimeoutMs, signal);
      return { link: route.link, open: route.open, leave: async () => route.link.close() };
    },
  };
}
