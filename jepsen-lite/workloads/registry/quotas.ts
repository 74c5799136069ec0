/** Gives some rounds a quota that their calls often reach. */
import type { Quota } from '../../checkers/registry/calls.ts';
import { pick } from '../random-choice.ts';
import type { WorkloadContext } from '../workload.ts';

const SHARE = 0.3;
/** For each key, besides the prefix. Most names and values have one or two bytes. */
const BYTES = [3, 100];

export function drawQuota(context: WorkloadContext, prefix: string): Quota | undefined {
  // Other workloads rely on being the only one that changes permissions and quotas.
  if (context.sharesCluster === true || context.random() > SHARE) return undefined;
  const keys = pick(context, [1, 2]);
  return { prefix, keys, bytes: keys * (prefix.length + pick(context, BYTES)) };
}

/** Calls `play` only if the quota is known to be set. */
export async function underQuota(
  context: WorkloadContext,
  { prefix, ...limits }: Quota,
  play: () => Promise<void>,
): Promise<void> {
  const { access } = context.registry;
  const set = (): Promise<boolean> => access.setQuota(prefix, limits).then(() => true);
  if (await context.invoke('set-quota', {}, set)) await play();
  await context.invoke('remove-quota', {}, () => access.removeQuota(prefix));
}
