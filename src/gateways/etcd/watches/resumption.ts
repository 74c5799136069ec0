import type { OutdatedWatch, Resumption } from '../../../registry/schema/index.ts';
import { inScope, type Client } from '../node/index.ts';

const TIMEOUT_MS = 7_000;

/**
 * Determines how to resume a watch from a compacted revision; undefined if it has lost events. etcd
 * compacts only on request, so its clients expect that an idle watch can always resume.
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
      // No reader opens while a command is being applied over several event loop iterations. This
      // query waits until that command is done.
      await calls.query('limits', { type: 'limits' }, 'local', TIMEOUT_MS);
    }
  });
}
