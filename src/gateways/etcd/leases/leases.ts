/** etcd's Lease service. Each lease is a session of the registry. */
import { byteStringToBytes } from '../../../base/index.ts';
import type { SessionId } from '../../../registry/schema/index.ts';
import { etcdError, leaseIdOf, positiveId, type Draft, type Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { stream, unary, type Service } from '../services/index.ts';
import { LEASE_LABEL, leaseRequest, SECOND_MS } from './lease-request.ts';
import { Renewals } from './renewals.ts';

const MAX_TTL_S = 9_000_000_000;

export const LEASE: Service = {
  LeaseGrant: unary('LeaseGrantRequest', 'LeaseGrantResponse', grant),
  LeaseRevoke: unary('LeaseRevokeRequest', 'HeaderResponse', revoke),
  LeaseKeepAlive: stream(
    'LeaseKeepAliveRequest',
    'LeaseKeepAliveResponse',
    (client, sink) => new Renewals(client, sink),
  ),
  LeaseTimeToLive: unary('LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse', timeToLive),
  LeaseLeases: unary('EmptyRequest', 'LeaseLeasesResponse', list),
};

export async function grant(
  { calls, headers, address, software, environment }: Client,
  { TTL, ID }: Message<'LeaseGrantRequest'>,
  timeoutMs: number,
): Promise<Draft<'LeaseGrantResponse'>> {
  if (TTL > MAX_TTL_S) throw etcdError('leaseTtlTooLarge');
  const query = { type: 'limits' } as const;
  const { limits } = await calls.query('limits', query, 'local', timeoutMs);
  const id = ID === 0n ? positiveId(environment.randomBytes(8)) : ID;
  const longestMs = Math.max(limits.maxSessionTtlMs, limits.maxTtlMs);
  const wanted = leaseRequest(id, TTL, { name: software, host: address, pid: 0 });
  const ttlMs = Math.max(limits.minSessionTtlMs, Math.min(wanted.ttlMs, longestMs));
  const opened = await calls.propose('session', { ...wanted, ttlMs }, timeoutMs);
  return {
    header: headers.at(opened.revision),
    ID: id,
    TTL: Math.floor(opened.ttlMs / SECOND_MS),
  };
}

export async function revoke(
  { calls, headers }: Client,
  { ID }: Message<'LeaseRevokeRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const query = { type: 'session', session: 0 as SessionId, after: '', limit: 1 } as const;
  const found = await calls.query(
    'session',
    { ...query, lease: leaseIdOf(ID) },
    'linearizable',
    timeoutMs,
  );
  const command = { type: 'closeSession', session: found.session.id } as const;
  const { revision } = await calls.propose('done', command, timeoutMs);
  return { header: headers.at(revision) };
}

async function timeToLive(
  client: Client,
  { ID, keys }: Message<'LeaseTimeToLiveRequest'>,
  timeoutMs: number,
): Promise<Draft<'LeaseTimeToLiveResponse'>> {
  const header = client.headers.at();
  const lease = leaseIdOf(ID);
  const query = { type: 'leases', renew: false, areSessions: false, leases: [lease] } as const;
  const { leases } = await client.calls.leaderQuery(query, timeoutMs);
  const { ttlMs = 0, remainingMs = 0 } = leases[0] ?? {};
  if (ttlMs === 0) return { header, ID, TTL: -1 };
  return {
    header,
    ID,
    TTL: Math.floor(remainingMs / SECOND_MS),
    grantedTTL: Math.floor(ttlMs / SECOND_MS),
    keys: keys ? await keysOf(client, ID, timeoutMs) : [],
  };
}

async function keysOf({ calls }: Client, id: bigint, timeoutMs: number): Promise<Uint8Array[]> {
  const names: string[] = [];
  const lease = leaseIdOf(id);
  for (let more = true; more;) {
    const after = names.at(-1) ?? '';
    const page = { type: 'session', session: 0 as SessionId, lease, after, limit: 0 } as const;
    const response = await calls.query('session', page, 'linearizable', timeoutMs);
    names.push(...response.names);
    more = response.more;
  }
  return names.map(byteStringToBytes);
}

async function list(
  { calls, headers, leases }: Client,
  _: unknown,
  timeoutMs: number,
): Promise<Draft<'LeaseLeasesResponse'>> {
  const found: SessionId[] = [];
  let after = 0;
  for (let more = true; more;) {
    const query = { type: 'sessions', after, limit: 0 } as const;
    const page = await calls.query('sessions', query, 'linearizable', timeoutMs);
    const opened = page.sessions.filter(({ label }) => label.startsWith(LEASE_LABEL));
    found.push(...opened.map(({ id }) => id));
    after = page.sessions.at(-1)?.id ?? after;
    more = page.more;
  }
  return { header: headers.at(), leases: found.map((id) => ({ ID: leases.of(id) })) };
}
