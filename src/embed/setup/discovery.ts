/** The options of a replica, and their validation. */
import { z } from 'zod';
import { HoldfastError } from '../../base/index.ts';
import { parseDuration, type Discover, type Duration } from '../../client/index.ts';
import { discoveryOf, localPortsOf } from '../../client/link/discovery.ts';
import { addressSchema, describeIssues, plainRules } from '../../protocol/index.ts';
import type { FixedList } from '../../replica/index.ts';
import type { ServerTls } from '../../server/lifecycle/server-options.ts';

/** The options that replicas have instead of `id` and `peers`. */
export interface DiscoveryOptions {
  /** Where to find all replicas, this one and those that are not ready included. */
  readonly discover: Discover;
  /**
   * How many replicas vote: 3 by default, or 5 to survive the loss of two at once. A new cluster
   * accepts no write before it has that many, so set it to 1 for fewer than three replicas.
   */
  readonly voters?: number;
  /** The zone or host of this replica. The voters are spread over as many zones as possible. */
  readonly zone?: string | undefined;
  /**
   * How long `stop` waits for other replicas to take the data over; 20 s by default. The
   * orchestrator's grace period must be longer.
   */
  readonly handOver?: Duration;
  /** A backup from which a new cluster begins. The start fails if there are other data. */
  readonly restore?: string | undefined;
  /**
   * Where to listen, `host:port`. Absent: at the first discovered address that belongs to this
   * machine and is free.
   */
  readonly listen?: string;
}

export interface DiscoverySetup {
  readonly discover: Discover;
  readonly fixedList: FixedList | undefined;
  /** The options of these names. The replica looks for what they leave open. */
  readonly own: { readonly listen: string | undefined; readonly advertise: string | undefined };
  readonly voters: number;
  readonly zone: string;
  readonly handOverMs: number;
}

const MAX_ZONE_CHARS = 255;

const ownAddress = addressSchema.refine(
  (one) => !/:0+$/.test(one),
  'port 0 cannot be discovered: choose a fixed port',
);
const schema = z.object({
  voters: z.literal([1, 3, 5, 7], 'voters must be 1, 3, 5 or 7').default(3),
  zone: z
    .string('zone must be a string')
    .max(MAX_ZONE_CHARS, `zone must have at most ${MAX_ZONE_CHARS} characters`)
    .default(''),
  listen: ownAddress.optional(),
  advertise: ownAddress.optional(),
  restore: z
    .string('restore must be the path of a backup file')
    .min(1, 'restore must not be empty')
    .optional(),
});

/** @throws HoldfastError `invalid-argument` */
export function resolveDiscovery(
  options: DiscoveryOptions,
  tls: ServerTls | undefined,
): DiscoverySetup {
  const parsed = schema.safeParse(options, plainRules);
  if (!parsed.success) throw new HoldfastError('invalid-argument', describeIssues(parsed.error));
  if (tls?.joinToken !== undefined || (tls?.peerCertificates ?? 'id') !== 'id') {
    const rule = 'replicas share one tls.cert and tls.key: remove peerCertificates and joinToken';
    throw new HoldfastError('invalid-argument', `tls: ${rule}`);
  }
  const { voters, zone, listen, advertise } = parsed.data;
  const { discover, handOver = '20s' } = options;
  // It checks the option. Its function is made again where the replica runs.
  discoveryOf(discover);
  return {
    discover,
    fixedList: fixedListOf(discover),
    own: { listen, advertise },
    voters,
    zone,
    handOverMs: handOverMs(handOver),
  };
}

function fixedListOf(discover: Discover): FixedList | undefined {
  const isLocal = localPortsOf(discover) !== undefined;
  return isLocal || Array.isArray(discover) ? { isLocal } : undefined;
}

export function handOverMs(handOver: Duration): number {
  return handOver === 0 ? 0 : parseDuration(handOver, 'handOver');
}
