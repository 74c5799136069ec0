import type { OutdatedWatch, Resumption } from '../../../registry/schema/index.ts';
import { inScope, type Client } from '../node/index.ts';

const TIMEOUT_MS = 7_000;

/**
 * Determines how to resume a watch from a compacted revision. etcd compacts only on request, so its
 * clients keep the position of an idle watch forever. Undefined if the watch has lost events.
 */
export function resumptionOf(
  { node, calls, connection }: Client,
  watch: OutdatedWatch,
): Promise<Resumption | undefined> {
  return inScope(connection, async (scope) => {
    for (;;) {
      const compacted = node.compactRevision();
      if (watch.from > compacted) return undefined;
      const reader = node.openReader([compacted]);
      if (reader !== undefined) {
        scope.use(reader);
        return await scope.run(reader.resume(watch));
      }
      // A query waits for the end of the long command, during which no reader opens.
      await calls.query('limits', { type: 'limits' }, 'local', TIMEOUT_MS);
    }
  });
}
