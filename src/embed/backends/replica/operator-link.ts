/** How an operator's command talks to running replicas: by offers that ask for no role. */
import { NEWEST_LEVEL, RELEASE } from '../../../base/index.ts';
import type { ConnectOptions } from '../../../client/index.ts';
import { NodeLogger, systemEnvironment } from '../../../node/index.ts';
import { OfferClient, type Offer, type OfferResult } from '../../../transport/index.ts';
import { readTls } from '../../../wire/index.ts';

export {
  isOpeningStore,
  obstacleAmong,
  survivorsOf,
  type Obstacle,
} from '../../../replica/index.ts';
export type { OfferResponse, OfferResult } from '../../../transport/index.ts';

export interface OperatorLink extends Disposable {
  /**
   * Asks a replica for its state. With `abandon`, a replica that has no leader also recovers that
   * cluster.
   */
  readonly ask: (endpoint: string, abandon?: string) => Promise<OfferResult>;
  /** Like `ask`, and lets a replica without a cluster bootstrap one in the next seconds. */
  readonly init: (endpoint: string) => Promise<OfferResult>;
}

/** The fields that every offer needs. With `abandon`, a replica ignores them. */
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
  const send = (endpoint: string, order: Pick<Offer, 'abandon' | 'init'>): Promise<OfferResult> =>
    new Promise((resolve) => offers.send(endpoint, { ...OPERATOR, ...order }, resolve));
  return {
    ask: (endpoint, abandon = '') => send(endpoint, { abandon }),
    init: (endpoint) => send(endpoint, { abandon: '', init: true }),
    [Symbol.dispose]: () => offers.close(),
  };
}
