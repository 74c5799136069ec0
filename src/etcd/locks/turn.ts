import type { Draft } from '../api/index.ts';
import { grant, revoke } from '../leases/leases.ts';
import { keepAlive } from '../leases/renewals.ts';
import type { Client } from '../node/index.ts';
import { changed } from './changes.ts';
import { STEP_MS } from './kv-client.ts';
import { giveUp, lookAhead, takePlace, type Place } from './queue.ts';

/** The life of leases that clients leave to the node, from the end of the wait on. */
const TTL_S = 60;

/** What a client waits for. */
export interface Wanted {
  readonly name: Uint8Array;
  /** 0n: the node grants one. */
  readonly lease: bigint;
  readonly value: Uint8Array;
}

/** The client's place is the first of the queue. */
export interface Turn extends Place {
  readonly lease: bigint;
  readonly header: Draft<'ResponseHeader'> | undefined;
}

/**
 * Waits until a lease is the first in a queue.
 *
 * @param lost what is thrown if the place vanishes meanwhile, as it does with its lease
 */
export async function awaitTurn(
  client: Client,
  wanted: Wanted,
  lost: Error,
  gone: AbortSignal,
): Promise<Turn> {
  if (wanted.lease !== 0n) return awaitWith(client, wanted, lost, gone);
  const { ID: lease = 0n } = await grant(client, { ID: 0n, TTL: TTL_S }, STEP_MS);
  const stop = keepAlive(client, lease);
  try {
    return await awaitWith(client, { ...wanted, lease }, lost, gone);
  } catch (error) {
    // Nobody else knows this lease. Without an answer it ends by itself.
    await client.tidyUp((own) => revoke(own, { ID: lease }, STEP_MS)).catch(() => undefined);
    throw error;
  } finally {
    stop();
  }
}

async function awaitWith(
  client: Client,
  { name, lease, value }: Wanted,
  lost: Error,
  gone: AbortSignal,
): Promise<Turn> {
  if (gone.aborted) throw lost;
  // The answer is needed even if the connection ends. Without one, the place ends with its lease.
  const taken = await client.calls.holding(() => takePlace(client, name, lease, value));
  try {
    const { key, created, isFirst } = taken;
    const header = isFirst ? taken.header : await awaitFirst(client, name, taken, lost, gone);
    // The answer would not reach the client.
    if (gone.aborted) throw lost;
    return { key, created, lease, header };
  } catch (error) {
    await client.tidyUp((own) => giveUp(own, name, taken)).catch(() => undefined);
    throw error;
  }
}

async function awaitFirst(
  client: Client,
  name: Uint8Array,
  place: Place,
  lost: Error,
  gone: AbortSignal,
): Promise<Draft<'ResponseHeader'> | undefined> {
  while (!gone.aborted) {
    const { isLost, next, header } = await lookAhead(client, name, place);
    if (isLost) throw lost;
    if (next === undefined) return header;
    const keys = [{ key: next }, { key: place.key }];
    await changed(client.calls, keys, 'delete', header?.revision ?? 0, gone);
  }
  throw lost;
}
