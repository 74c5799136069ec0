/** Calls etcd's KV service like a client: fields with default values may be omitted. */
import { codec, type Draft, type Message, type MessageName } from '../api/index.ts';
import { transact } from '../kv/kv.ts';
import { range } from '../kv/read-range.ts';
import { inScope, type Client } from '../node/index.ts';

/** The timeout of one KV call. The whole lock or election call may wait longer. */
export const STEP_MS = 7_000;

export function readRange(
  client: Client,
  request: Draft<'RangeRequest'>,
): Promise<Message<'RangeResponse'>> {
  const whole = complete('RangeRequest', request);
  return inScope(client.connection, async (scope) => {
    const response = await range(client, whole, STEP_MS, scope);
    return complete('RangeResponse', response);
  });
}

export function commit(
  client: Client,
  request: Draft<'TxnRequest'>,
): Promise<Message<'TxnResponse'>> {
  const whole = complete('TxnRequest', request);
  return inScope(client.connection, async (scope) => {
    const response = await transact(client, whole, STEP_MS, scope);
    return complete('TxnResponse', response);
  });
}

function complete<Name extends MessageName>(name: Name, draft: Draft<Name>): Message<Name> {
  return codec.decode(name, codec.encode(name, draft));
}
