/** Notices a module that starts a replica each time a development server evaluates it. */
import { sharedByAllCopies } from '../base/index.ts';
import { warnOnce } from '../system/index.ts';
import type { EmbeddedNode } from './embedded-node.ts';

/** Warns if this process already runs a replica with the same `clusterName` and `discover`. */
export function warnOfSecondStart(
  node: EmbeddedNode,
  options: { readonly clusterName?: unknown; readonly discover?: unknown },
): void {
  const running = sharedByAllCopies('replicas', new Map<object, string>());
  const cluster = String([options.clusterName, options.discover]);
  if ([...running.values()].includes(cluster)) {
    warnOnce(
      'HOLDFAST_SECOND_START',
      'Holdfast.start has started a second replica of one cluster in this process. If a module ' +
        'was reloaded, its old handlers still run. Use Holdfast.service(name), which keeps one ' +
        'node and replaces its handlers',
    );
  }
  running.set(node, cluster);
  void node.stopped.then(() => running.delete(node));
}
