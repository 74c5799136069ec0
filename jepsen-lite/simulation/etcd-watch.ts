/** One watch of etcd's API at a simulated node, from its creation until a progress notification. */
import { codec, etcdError, protobufFormat, type Draft } from '../../src/gateways/etcd/api/index.ts';
import { StatusError } from '../../src/gateways/etcd/grpc/index.ts';
import type { Client } from '../../src/gateways/etcd/node/index.ts';
import type { StreamMethod } from '../../src/gateways/etcd/services/index.ts';
import { WATCH } from '../../src/gateways/etcd/watches/watch.ts';

type Response = Draft<'WatchResponse'>;

/**
 * The share of its timeout for which the watch receives events, before it requests a progress
 * notification.
 */
const LIVE_SHARE = 0.2;
const ALL_WATCHES = -1n;

export function watchOnce(client: Client, create: object, timeoutMs: number): Promise<Response> {
  return new Promise((resolve, reject) => {
    const events: Draft<'Event'>[] = [];
    const end = (outcome: Response | Error): void => {
      for (const cancel of timers) cancel();
      inlet.closed();
      if (outcome instanceof Error) reject(outcome);
      else resolve({ ...outcome, events });
    };
    const inlet = (WATCH['Watch'] as StreamMethod).open(client, {
      format: protobufFormat,
      part: (fields) => codec.encode('WatchResponse', fields),
      send: (response: Response) => {
        if (response.canceled === true || response.watch_id === ALL_WATCHES) end(response);
      },
      share: (chunks, _own, sent) => {
        events.push(...codec.decode('WatchResponse', Buffer.concat(chunks)).events);
        sent?.();
      },
      end: ({ code, message }) => end(new StatusError(code, message)),
    });
    const timers = [
      client.environment.setTimer(
        LIVE_SHARE * timeoutMs,
        () => void inlet.message({ progress_request: {} }),
      ),
      client.environment.setTimer(timeoutMs, () => end(etcdError('timeout'))),
    ];
    void inlet.message({ create_request: create });
  });
}
