/**
 * Locks and elections with server-side queues: the same calls to etcd and to a node get the same
 * responses. Only ids and terms may differ, and error codes, since etcd has none for these.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Holdfast, MemoryLogStore } from '../../../src/index.ts';
import type { Draft } from '../../../src/gateways/etcd/api/index.ts';
import { EtcdClient, type EtcdStream } from '../support/client.ts';
import { until } from '../../support/until.ts';
import type { SuiteContext, Suite } from './suite.ts';
import { startEtcd } from './random-calls/etcd-server.ts';

const POLL_MS = 50;
const LEASES = [101n, 102n, -5n] as const;
const HIDDEN = new Set(['cluster_id', 'member_id', 'raft_term']);

export const LOCKS: Suite = { name: 'locks', packages: [], check: runSuite };

async function runSuite({ directory, guard, report }: SuiteContext): Promise<void> {
  const etcd = await startEtcd(join(directory, 'etcd'), guard);
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, etcd: true });
  const services = { Election: useElections, Lock: useLocks };
  for (const [service, use] of Object.entries(services)) {
    const [expected, found] = await Promise.all([
      responsesOf(etcd, use),
      responsesOf(node.address, use),
    ]);
    assert.deepEqual(found, expected);
    report(`${expected.length} calls of the service ${service} have the answers of etcd`, true);
  }
}

/** Records the responses of a server. */
interface Notes {
  readonly client: EtcdClient;
  /** Resolves to the response, and records it without the fields that may differ, or the error. */
  readonly note: <Result>(response: Promise<Result>) => Promise<Result | undefined>;
}

async function responsesOf(
  address: string,
  use: (notes: Notes) => Promise<void>,
): Promise<readonly unknown[]> {
  const client = new EtcdClient(address);
  const responses: unknown[] = [];
  const note = async <Result>(response: Promise<Result>): Promise<Result | undefined> => {
    try {
      const found = await response;
      responses.push(plain(found));
      return found;
    } catch (error) {
      responses.push((error as Error).message);
      return undefined;
    }
  };
  const isReady = (): Promise<boolean> =>
    client.call('LeaseGrant', { TTL: 60 }).then(
      () => true,
      () => false,
    );
  await until('it is ready', isReady, { withinMs: 120_000, everyMs: POLL_MS });
  for (const ID of LEASES) await client.call('LeaseGrant', { ID, TTL: 60 }).catch(() => undefined);
  await use({ client, note });
  client.close();
  return responses;
}

function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([name]) => !HIDDEN.has(name));
  return Object.fromEntries(fields.map(([name, one]) => [name, plain(one)]));
}

async function useLocks({ client, note }: Notes): Promise<void> {
  const name = bytes('l');
  const [first, second, third] = LEASES;
  const held = await note(client.call('Lock', { name, lease: first }));
  const waiting = [await queue(client, 'Lock', { name, lease: second }, 2)];
  waiting.push(await queue(client, 'Lock', { name, lease: third }, 3));
  await note(client.call('Range', range('l')));
  await note(client.call('Unlock', { key: held!.key }));
  for (const lock of waiting) {
    const next = await note(lock.next());
    await note(client.call('Unlock', { key: next!.key }));
  }
  await note(client.call('Unlock', { key: bytes('absent') }));
  await note(client.call('Unlock', {}));
  await note(client.call('Lock', { name, lease: 999n }));
  await note(client.call('Lock', { name: bytes(''), lease: first }));
  // A node writes the key again, so that the revision differs.
  await note(client.call('Lock', { name: bytes(''), lease: first }).then(({ key }) => key));
}

async function useElections({ client, note }: Notes): Promise<void> {
  const name = bytes('e');
  const [lease, other] = LEASES;
  await note(client.call('Leader', { name }));
  const observed = client.open('Observe');
  observed.send({ name });
  observed.halfClose();
  const won = await note(client.call('Campaign', { name, lease, value: bytes('a') }));
  const leader = won!.leader;
  await note(observed.next());
  await note(client.call('Proclaim', { leader, value: bytes('b') }));
  await note(observed.next());
  await note(client.call('Proclaim', { leader: { ...leader, rev: 3 }, value: bytes('c') }));
  await note(client.call('Proclaim', { value: bytes('c') }));
  await note(client.call('Resign', {}));
  const next = await queue(client, 'Campaign', { name, lease: other, value: bytes('n') }, 2);
  await note(client.call('Leader', { name }));
  await note(client.call('Resign', { leader }));
  // A node reports the revision at which the campaign was won, etcd that at which it began.
  await note(next.next().then((response) => response.leader));
  await note(observed.next());
  await note(client.call('Resign', { leader }));
  await note(client.call('Proclaim', { leader, value: bytes('d') }));
  await note(client.call('Campaign', { name, lease: 999n }));
  observed.cancel();
}

/** Begins a call that has to wait. Resolves once its key is there. */
async function queue<Name extends 'Lock' | 'Campaign'>(
  client: EtcdClient,
  name: Name,
  request: Parameters<EtcdStream<Name>['send']>[0] & { readonly name: Uint8Array },
  places: number,
): Promise<EtcdStream<Name>> {
  const call = client.open(name);
  call.send(request);
  call.halfClose();
  const keys = range(Buffer.from(request.name).toString());
  await until(
    'all are in the queue',
    async () => (await client.call('Range', keys)).count >= places,
    { withinMs: 120_000, everyMs: POLL_MS },
  );
  return call;
}

function range(name: string): Draft<'RangeRequest'> {
  return { key: bytes(`${name}/`), range_end: bytes(`${name}0`) };
}

function bytes(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text));
}
