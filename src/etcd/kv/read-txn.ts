/** Ranges of a transaction that does nothing else. They cost no entry in the log. */
import type { Draft, Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { range } from './read-range.ts';

type RangeRequest = Message<'RangeRequest'>;

/** The ranges of a transaction that has nothing else, and no condition. */
export function onlyRanges({
  compare,
  success,
  failure,
}: Message<'TxnRequest'>): readonly RangeRequest[] | undefined {
  // The registry checks the other branch, too.
  if (compare.length + failure.length > 0 || success.length === 0) return undefined;
  const ranges = success.flatMap(({ request_range: request }) => request ?? []);
  return ranges.length === success.length ? ranges : undefined;
}

export async function readTogether(
  client: Client,
  requests: readonly RangeRequest[],
  timeoutMs: number,
): Promise<Draft<'TxnResponse'>> {
  const serializable = requests.every((request) => request.serializable);
  const responses: Draft<'ResponseOp'>[] = [];
  let revision = 0;
  const share = client.space.begin();
  try {
    for (const request of requests) {
      const isFirst = responses.length === 0;
      const { header, ...found } = await range(
        client,
        {
          ...request,
          // What the first range has read, this node has.
          serializable: serializable || !isFirst,
          revision: request.revision > 0 ? request.revision : revision,
        },
        timeoutMs,
      );
      share.take(found.kvs ?? []);
      if (isFirst) revision = header?.revision ?? 0;
      responses.push({ response_range: { header: { revision }, ...found } });
    }
  } finally {
    share.release();
  }
  return { header: client.headers.at(revision), succeeded: true, responses };
}
