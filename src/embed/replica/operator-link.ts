/** How an operator's command talks to running replicas: by offers that ask for no role. */
import { NEWEST_LEVEL, RELEASE } from '../../base/index.ts';
import type { ConnectOptions } from '../../client/index.ts';
import { NodeLogger, systemEnvironment } from '../../node/index.ts';
import { OfferClient, type OfferResult } from '../../transport/index.ts';
import { readTls } from '../../wire/index.ts';

export { isOpeningStore, obstacleAmong, survivorsOf, type Obstacle } from '../../replica/index.ts';
export type { OfferResponse, OfferResult } from '../../transport/index.ts';

export interface OperatorLink {
  /**
   * Asks a replica for its state. With `abandon`, a replica that has no leader also recovers that
   * cluster.
   */
  readonly ask: (endpoint: string, abandon?: string) => Promise<OfferResult>;
  readonly close: () => void;
}

/** An offer that a replica of release 0.4.0, which ignores `abandon`, gives no role. */
const OPERATOR = {
  id: 'recover',
  address: 'recover.invalid:1',
  clusterId: '',
  zone: '',
  uptimeMs: 0,
  state: 'leaving',
  isFilled: false,
  release: RELEASE,
  newestLevel: NEWEST_LEVEL,
  holdsLevel: false,
  machines: [],
} as const;

export function openOperatorLink(clusterName: string, given: ConnectOptions['tls']): OperatorLink {
  const tls = given && ({ ...given, ...readTls(given) } as { key: string; cert: string });
  const environment = systemEnvironment(new NodeLogger({ logLevel: 'error' }));
  const offers = new OfferClient({ clusterName, tls, environment });
  return {
    ask: (endpoint, abandon = '') =>
      new Promise((resolve) => {
        offers.send(endpoint, { ...OPERATOR, abandon }, (result) => resolve(withLeader(result)));
      }),
    close: () => offers.close(),
  };
}

/** Release 0.5.0 names its leader to this command in `known`. 0.4.0 lists the members there. */
function withLeader(result: OfferResult): OfferResult {
  if ('reason' in result || result.startId === undefined) return result;
  return { ...result, leader: result.known[0]?.address };
}
