/** The backend of a process that stores nothing. */
import { connectAndReach, routeOf } from '../../client/connect.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import type { Backend } from './backend.ts';

export function asClient(settings: ConnectSettings): Backend {
  return {
    mode: 'client',
    description: `is a client of the cluster at ${settings.endpoints.join()}`,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: undefined },
    passing: ['connection-lost', 'timeout', 'no-quorum'],
    async open() {
      const client = await connectAndReach({ ...settings, followsReplicas: true });
      return { ...routeOf(client), leave: () => client.close() };
    },
  };
}
