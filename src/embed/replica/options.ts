/** The options of a replica, and their validation. */
import { z } from 'zod';
import { HoldfastError } from '../../base/index.ts';
import { parseDuration, type Discover, type Duration } from '../../client/index.ts';
import { discoveryOf, localPortsOf, type Discovery } from '../../client/link/discovery.ts';
import { addressSchema, describeIssues, parseCreate, plainRules } from '../../protocol/index.ts';
import type { FixedList } from '../../replica/index.ts';
import { httpBinding } from '../http-options.ts';
import { resolveOptions, type ResolvedOptions } from '../../server/lifecycle/server-options.ts';
import type { NodeLogger } from '../../node/index.ts';
import { provenTls, type RenewableTls } from '../../transport/index.ts';
import { secretTls } from '../../wire/index.ts';
import type { RegistryNodeSetup } from '../registry-node.ts';

/** The options that replicas have instead of `id` and `peers`. */
export interface DiscoveryOptions {
  /** Where to find all replicas, this one and those that are not ready included. */
  readonly discover: Discover;
  /**
   * Whether a new, empty cluster may be bootstrapped when none is found; with a date, only until
   * then. With `true`, a service that has lost all its stores starts empty. That suits locks and
   * caches. For data that matter, give a date shortly after the first deploy. Text, as in an
   * environment variable, is read like `--create`: `'true'`, `'false'` or `'2030-01-31T18:00Z'`.
   */
  readonly create: boolean | Date | string;
  /** How many replicas vote: 3 by default, or 5 to survive the loss of two at once. */
  readonly voters?: number;
  /** The zone or host of this replica. The voters are spread over as many zones as possible. */
  readonly zone?: string | undefined;
  /**
   * How long `stop` waits for other replicas to take the data over; 20 s by default. The
   * orchestrator's grace period must be longer.
   */
  readonly handOver?: Duration;
  /**
   * Declares that no store is used again once its replica has lost its address, as with an
   * `emptyDir` of Kubernetes. A survivor then recovers a lost majority by itself, as long as
   * `create` allows a new cluster. True by default for a store in memory.
   */
  readonly ephemeral?: boolean | undefined;
  /**
   * Leaves a recovery that may lose writes to `holdfast recover`, even with `ephemeral` stores. The
   * survivor of two voters loses none, and still goes on.
   */
  readonly manualRecovery?: boolean | undefined;
  /** A backup file from which a new cluster is bootstrapped, instead of an empty state. */
  readonly restore?: string | undefined;
  /**
   * Where to listen, `host:port`. Absent: at the first discovered address that belongs to this
   * machine and is free.
   */
  readonly listen?: string;
}

export type ReplicaSetup = DiscoveryOptions & Omit<RegistryNodeSetup, 'id' | 'peers' | 'listen'>;

export interface ResolvedDiscovery {
  /** The node's settings and limits, validated before the replica has an id and an address. */
  readonly node: Pick<
    ResolvedOptions,
    'settings' | 'serviceLimits' | 'clusterName' | 'limits' | 'machines'
  >;
  readonly discovery: Discovery;
  readonly fixedList: FixedList | undefined;
  readonly isEphemeral: boolean;
  readonly manualRecovery: boolean;
  readonly createUntil: number;
  readonly voters: number;
  readonly zone: string;
  readonly handOverMs: number;
  readonly restore: string | undefined;
}

const ANY_ADDRESS = 'replica.invalid:1';
const MAX_ZONE_CHARS = 255;
const CREATE_RULE =
  'create must be true, false, or the Date until which a new cluster may be bootstrapped, also ' +
  "as text such as 'false' or '2030-01-31T18:00Z'. With true, a service that has lost all its " +
  'stores starts empty';

const ownAddress = addressSchema.refine(
  (one) => !/:0+$/.test(one),
  'port 0 cannot be discovered: choose a fixed port',
);
const schema = z.object({
  create: z.preprocess(
    (given) => (typeof given === 'string' ? parseCreate(given) : given),
    z.union([z.boolean(), z.date()], CREATE_RULE),
  ),
  voters: z.literal([1, 3, 5, 7], 'voters must be 1, 3, 5 or 7').default(3),
  zone: z
    .string('zone must be a string')
    .max(MAX_ZONE_CHARS, `zone must have at most ${MAX_ZONE_CHARS} characters`)
    .default(''),
  ephemeral: z.boolean('ephemeral must be true or false').optional(),
  manualRecovery: z.boolean('manualRecovery must be true or false').default(false),
  listen: ownAddress.optional(),
  advertise: ownAddress.optional(),
  restore: z
    .string('restore must be the path of a backup file')
    .min(1, 'restore must not be empty')
    .optional(),
});

/** Reads and proves `tls` or `secret` of a replica, after `resolveDiscovery`. */
export function replicaTls(
  { discover, ...options }: Pick<ReplicaSetup, 'tls' | 'secret' | 'discover'>,
  log?: NodeLogger,
): RenewableTls | undefined {
  const tls = secretTls(options) ?? options.tls;
  // Only a list shows in advance that there are other replicas.
  const node = Array.isArray(discover) && discover.length > 1 ? 'replica' : 'single';
  return tls && provenTls({ ...tls, peerCertificates: 'id' }, node, log);
}

/** @throws HoldfastError `invalid-argument` */
export function resolveDiscovery(options: ReplicaSetup): ResolvedDiscovery {
  const parsed = schema.safeParse(options, plainRules);
  if (!parsed.success) throw new HoldfastError('invalid-argument', describeIssues(parsed.error));
  const { create, voters, zone, ephemeral, manualRecovery } = parsed.data;
  const { tls, handOver = '20s' } = options;
  if (tls?.joinToken !== undefined || (tls?.peerCertificates ?? 'id') !== 'id') {
    const rule = 'replicas share one tls.cert and tls.key: remove peerCertificates and joinToken';
    throw new HoldfastError('invalid-argument', `tls: ${rule}`);
  }
  const { listen = ANY_ADDRESS } = options;
  httpBinding(options.http, listen);
  const node = resolveOptions({ ...options, id: 'a', peers: {}, listen, advertise: ANY_ADDRESS });
  const isEphemeral = ephemeral ?? options.store.kind === 'memory';
  return {
    node,
    discovery: discoveryOf(options.discover),
    fixedList: fixedListOf(options.discover, isEphemeral),
    isEphemeral,
    manualRecovery,
    createUntil: create instanceof Date ? create.getTime() : create ? Infinity : -Infinity,
    voters,
    zone,
    handOverMs: handOverMs(handOver),
    restore: options.restore,
  };
}

function fixedListOf(discover: Discover, isEphemeral: boolean): FixedList | undefined {
  const local = localPortsOf(discover);
  if (local === undefined) return Array.isArray(discover) ? {} : undefined;
  if (local.expected !== undefined || isEphemeral) return { expected: local.expected ?? 1 };
  const problem = 'a new cluster must wait for all replicas, since a stopped one may have data';
  const remedy = `add their number, as in '${String(discover)}?expect=1' for a single replica`;
  throw new HoldfastError('invalid-argument', `discover: ${problem}: ${remedy}`);
}

export function handOverMs(handOver: Duration): number {
  return handOver === 0 ? 0 : parseDuration(handOver, 'handOver');
}
