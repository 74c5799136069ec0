/** Finds the node of a `Holdfast.service` whose processes share a store in this project. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError } from '../base/index.ts';
import type { Discover } from '../client/index.ts';
import { namesIn } from '../log-store/directory.ts';
import { adviceFile, holderFolder, readHolder } from '../log-store/lock/holder-file.ts';
import { projectData } from '../log-store/project-data.ts';
import { usageError } from './exit.ts';
import { pathInVariable } from './paths.ts';

/**
 * Returns a function that lists the node's address, which changes with the process that runs it.
 * @param isRequired whether to fail without a running service, instead of returning undefined
 */
export async function projectService(isRequired: boolean): Promise<Discover | undefined> {
  const given = pathInVariable('HOLDFAST_DATA');
  const root = given || projectData();
  const inProject = given ? [] : namesIn(root);
  const all = [root, ...inProject.map((name) => join(root, name))].filter((data) =>
    existsSync(holderFolder(data)),
  );
  const addresses = await Promise.all(all.map(addressesIn));
  const running = all.filter((_, i) => addresses[i]!.length > 0);
  if (running.length === 1) return () => addressesIn(running[0]!);
  if (running.length > 1) {
    throw usageError(`several services run here: set HOLDFAST_DATA to ${running.join(' or ')}`);
  }
  const waiting = all.map(adviceFile).find((file) => existsSync(file));
  if (waiting !== undefined) {
    const advice = readFileSync(waiting, 'utf8');
    throw new HoldfastError('no-quorum', `the start of the service waits: ${advice}`);
  }
  const remedy = 'start your program, or for replicas set HOLDFAST_DISCOVER';
  const text = `no service runs on the data in ${all.join(' or ') || root}: ${remedy}`;
  if (isRequired) throw new HoldfastError('connection-lost', text);
  if (all.length > 0) process.stderr.write(`holdfast: ${text}. Trying the default --endpoints\n`);
  return undefined;
}

async function addressesIn(data: string): Promise<string[]> {
  const holder = readHolder(data);
  if (holder === undefined) return [];
  const { routeToHolder } = await import('./holder-route.ts');
  return (await routeToHolder(data, holder)) ? [holder.address] : [];
}
