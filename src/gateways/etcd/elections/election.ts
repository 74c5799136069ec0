/** etcd's Election service. The candidate with the oldest key in the queue is the leader. */
import type { Draft, Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import { changed } from '../locks/changes.ts';
import { readRange } from '../locks/kv-client.ts';
import {
  updateQueueEntry,
  leaveQueue,
  oldest,
  queueRange,
  type QueueEntry,
} from '../locks/wait-queue.ts';
import { acquire } from '../locks/acquire.ts';
import type { Client } from '../node/index.ts';
import { serverStreaming, unary, waiting, type Send, type Service } from '../services/index.ts';

export const ELECTION: Service = {
  Campaign: waiting('CampaignRequest', 'CampaignResponse', campaign),
  Proclaim: unary('ProclaimRequest', 'HeaderResponse', proclaim),
  Leader: unary('LeaderRequest', 'LeaderResponse', leader),
  Observe: serverStreaming('LeaderRequest', 'LeaderResponse', observe),
  Resign: unary('ResignRequest', 'HeaderResponse', resign),
};

const notLeader = (): Error => failure('election: not leader');

/** Creates an election error with the gRPC code `Unknown`, as etcd does. */
function failure(message: string): StatusError {
  return new StatusError(StatusCode.unknown, message);
}

async function campaign(
  client: Client,
  wanted: Message<'CampaignRequest'>,
  gone: AbortSignal,
): Promise<Draft<'CampaignResponse'>> {
  const acquired = await acquire(client, wanted, notLeader(), gone);
  const { key, created: rev, lease, header } = acquired;
  return { header, leader: { name: wanted.name, key, rev, lease } };
}

async function proclaim(
  client: Client,
  { leader: given, value }: Message<'ProclaimRequest'>,
): Promise<Draft<'HeaderResponse'>> {
  const header = await updateQueueEntry(client, queueEntryOf(given), given?.lease ?? 0n, value);
  if (header === undefined) throw notLeader();
  return { header };
}

async function resign(
  client: Client,
  { leader: given }: Message<'ResignRequest'>,
): Promise<Draft<'HeaderResponse'>> {
  return { header: await leaveQueue(client, queueEntryOf(given)) };
}

function queueEntryOf(leaderKey: Message<'LeaderKey'> | undefined): QueueEntry {
  if (leaderKey === undefined) throw failure('"leader" field must be provided');
  return { key: leaderKey.key, created: leaderKey.rev };
}

async function leader(
  client: Client,
  { name }: Message<'LeaderRequest'>,
): Promise<Draft<'LeaderResponse'>> {
  const { kvs, header } = await readRange(client, oldest(name));
  if (kvs[0] === undefined) throw failure('election: no leader');
  return { header, kv: kvs[0] };
}

/** Sends the leader's key as it is now, and then whenever it has changed. */
async function observe(
  client: Client,
  { name }: Message<'LeaderRequest'>,
  send: Send<Draft<'LeaderResponse'>>,
  gone: AbortSignal,
): Promise<void> {
  let sentRevision = 0;
  // After a watch event a local read suffices, since this node has applied that change.
  for (let serializable = false; !gone.aborted; serializable = true) {
    const { kvs, header } = await readRange(client, { ...oldest(name), serializable });
    const [kv] = kvs;
    if (kv !== undefined && kv.mod_revision !== sentRevision) {
      sentRevision = kv.mod_revision;
      await send({ header, kv });
    }
    const keys = kv === undefined ? queueRange(name) : { key: kv.key };
    await changed(client.calls, [keys], 'all', header?.revision ?? 0, gone);
  }
}
