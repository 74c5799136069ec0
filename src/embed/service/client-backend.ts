/** The backend of a process that stores nothing. */
import { connectAndReach, routeOf } from '../../client/connect.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import type { Backend } from './backend.ts';

/** Each attempt has a new client, and a handshake with a busy node may outlast the first. */
const RETRY_FACTOR = 6;

export function asClient(settings: ConnectSettings): Backend {
  let attempts = 0;
  return {
    mode: 'client',
    description: `is a client of the cluster at ${settings.endpoints.join()}`,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: undefined },
    passing: ['connection-lost', 'timeout', 'no-quorum'],
    async open({ signal, isServer }) {
      const factor = isServer && attempts++ > 0 ? RETRY_FACTOR : 1;
      const options = { timeout: factor * settings.registry.requestTimeoutMs, signal };
      const client = await connectAndReach({ ...settings, followsReplicas: true }, options);
      return { ...routeOf(client), leave: () => client.close() };
    },
  };
}
