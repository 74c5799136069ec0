/**
 * etcd clients that put keys with leases whose ids they choose, and resume their watches at any
 * node. One prefix changes so rarely that its watches resume from revisions that have been
 * compacted.
 */
import type { Message } from '../../src/gateways/etcd/api/index.ts';
import { etcdWatch, type SeenChange } from '../checkers/etcd-watch.ts';
import { bytesOf } from '../etcd/keys.ts';
import { below, pick } from './random-choice.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const [BUSY, QUIET] = ['etcd-watch/busy/', 'etcd-watch/quiet/'];
const QUIET_SHARE = 0.02;
const KEYS = 3;
const MAX_FINAL_ROUNDS = 3;
const TTL_S = 2;
const MAX_PAUSE_MS = 20;
/**
 * The longest time that a watch of the quiet prefix stays disconnected: long enough for changes
 * that it missed to be compacted.
 */
const MAX_AWAY_MS = 4_000;

/** Returns a new number, unique among all clients, for a value or a lease. */
type Next = () => number;

export const etcdWatchWorkload: CreateWorkload = () => {
  let last = 0;
  const next: Next = () => ++last;
  return {
    name: 'etcd-watch',
    promise: etcdWatch.promise,
    speaksEtcd: true,
    checkers: [etcdWatch],
    async run(context) {
      const shouldContinue = (): boolean => !context.stopped();
      const watches = [BUSY, QUIET].map((prefix) => follow(context, prefix, shouldContinue));
      await Promise.all([...watches, writeAll(context, next)]);
    },
    async finish(context) {
      // A round may only delete absent keys, and so cause no event.
      for (let round = 0; round < MAX_FINAL_ROUNDS; round++) {
        await leaseRound(context, next);
        let left = 3;
        if (await follow(context, BUSY, () => left-- > 0)) return;
      }
    },
  };
};

async function writeAll(context: WorkloadContext, next: Next): Promise<void> {
  while (!context.stopped()) {
    await leaseRound(context, next);
    await context.pause(context.random() * MAX_PAUSE_MS);
  }
}

/**
 * Grants a lease with an even id, writes some keys, and then revokes the lease or lets it expire.
 */
async function leaseRound(context: WorkloadContext, next: Next): Promise<void> {
  const etcd = context.etcd!;
  const lease = 2 * next();
  const ID = BigInt(lease);
  const grant = (): Promise<unknown> => etcd.call('LeaseGrant', { ID, TTL: TTL_S });
  if ((await context.invoke('grant', { value: lease }, grant)) === undefined) return;
  for (let left = 1 + below(context, 8); left > 0; left--) {
    await write(context, next(), pick(context, [0, lease]));
    await context.pause(context.random() * MAX_PAUSE_MS);
  }
  if (context.random() < 0.3) return;
  const revoke = (): Promise<unknown> => etcd.call('LeaseRevoke', { ID });
  if ((await context.invoke('revoke', { value: lease }, revoke)) === undefined) return;
  await askForEnded(context, lease);
  if (context.random() < 0.8) return;
  const session = await context.invoke('open', {}, () => context.registry.openSession());
  if (session === undefined) return;
  if (session.id % 2 === 1) await askForEnded(context, session.id);
  await context.invoke('close', {}, () => session.close());
}

async function askForEnded(context: WorkloadContext, lease: number): Promise<void> {
  await context.invoke(
    'no-lease',
    { value: lease },
    () => context.etcd!.call('LeaseTimeToLive', { ID: BigInt(lease) }),
    ({ TTL }) => ({ output: TTL }),
  );
}

/**
 * Deletes or puts a key. The value of a put names its lease, and the same transaction reads it
 * back.
 */
async function write(context: WorkloadContext, number: number, lease: number): Promise<void> {
  const etcd = context.etcd!;
  const name = `${context.random() < QUIET_SHARE ? QUIET : BUSY}${below(context, KEYS)}`;
  const key = bytesOf(name);
  if (context.random() < 0.25) {
    await context.invoke(
      'change',
      { key: name },
      () => etcd.call('DeleteRange', { key }),
      ({ deleted, header }) => {
        const change = { revision: header!.revision, key: name, value: null, lease: 0 };
        return { output: deleted === 0 ? [] : [change] };
      },
    );
    return;
  }
  const value = `${number}@${lease}`;
  const put = { key, value: bytesOf(value), lease: BigInt(lease) };
  await context.invoke(
    'change',
    { key: name, value },
    () => etcd.call('Txn', { success: [{ request_put: put }, { request_range: { key } }] }),
    ({ responses }) => ({ output: responses[1]!.response_range!.kvs.map(changeOf) }),
  );
}

/**
 * Watches a prefix repeatedly, each time resuming after the last event. Only watches of the busy
 * prefix also advance by progress notifications. Resolves to whether any event has arrived.
 */
async function follow(
  context: WorkloadContext,
  prefix: string,
  shouldContinue: () => boolean,
): Promise<boolean> {
  let hasEvents = false;
  const range = { key: bytesOf(prefix), range_end: bytesOf(`${prefix.slice(0, -1)}0`) };
  const awayMs = prefix === QUIET ? MAX_AWAY_MS : MAX_PAUSE_MS;
  for (let from = 1; shouldContinue(); await context.pause(context.random() * awayMs)) {
    const request = { ...range, start_revision: from };
    const response = await context.invoke(
      'watch',
      { key: prefix, value: from },
      () => context.etcd!.call('Watch', request),
      ({ events, canceled, header }) => {
        const changes = events.map(({ kv }) => changeOf(kv!));
        return { output: { changes, progress: canceled ? null : header!.revision } };
      },
    );
    if (response === undefined) continue;
    const { events, canceled, compact_revision: compacted, header } = response;
    const progress = canceled || prefix === QUIET ? 0 : header!.revision;
    from = Math.max(from, compacted, progress + 1, (events.at(-1)?.kv?.mod_revision ?? 0) + 1);
    hasEvents ||= events.length > 0;
  }
  return hasEvents;
}

function changeOf(kv: Message<'KeyValue'>): SeenChange {
  return {
    revision: kv.mod_revision,
    key: Buffer.from(kv.key).toString(),
    value: kv.version === 0 ? null : Buffer.from(kv.value).toString(),
    lease: Number(kv.lease),
  };
}
