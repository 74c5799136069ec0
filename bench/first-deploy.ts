/** Begins a cluster of replicas, with this build or with an earlier release. */
import { pathToFileURL } from 'node:url';
import type * as Library from '../src/index.ts';
import { runInit, type InitTarget } from '../test/support/init.ts';

/** Whether replicas of this module need the option `create`, as up to 0.8.0, instead of `init`. */
export async function takesCreate(library: string): Promise<boolean> {
  const { Holdfast, MemoryLogStore }: typeof Library = await import(pathToFileURL(library).href);
  const options = { discover: ['127.0.0.1:7400'], store: new MemoryLogStore(), create: true };
  try {
    Holdfast.check(options);
    return true;
  } catch (error) {
    if (/no longer exists/.test(String(error))) return false;
    throw error;
  }
}

/** Runs `holdfast init` if the module needs that. Call it while the replicas start. */
export async function initFor(library: string, target: InitTarget): Promise<void> {
  if (!(await takesCreate(library))) await runInit(target);
}

/** Starts a replica of the module in this process. The first one begins the cluster. */
export async function startReplica(
  library: string,
  options: Library.ReplicaOptions & { readonly listen: string },
  isFirst: boolean,
): Promise<Library.HoldfastNode> {
  const { Holdfast }: typeof Library = await import(pathToFileURL(library).href);
  const starting = Holdfast.start({
    ...options,
    ...((await takesCreate(library)) && { create: isFirst }),
  });
  const [node] = await Promise.all([
    starting,
    isFirst && initFor(library, { discover: options.listen }),
  ]);
  return node;
}
