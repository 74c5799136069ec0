/**
 * The level of a cluster: nodes hold the old release's level until all are upgraded, and then it
 * is raised, under load.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Registry } from '../../src/client/index.ts';
import { cliOf, type Build } from './builds.ts';
import type { Nodes } from './nodes.ts';
import type { Step } from './steps.ts';

const LOCK = 'jobs/nightly';

async function holdfast(build: Build, ...words: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, [cliOf(build), ...words]);
  return stdout;
}

interface LevelResponse {
  readonly level: number;
  readonly newestLevel: number;
  readonly waitsFor: string | null;
  readonly members: readonly { readonly id: string; readonly newestLevel: number }[];
}

async function levelOf(nodes: Nodes, build: Build): Promise<LevelResponse> {
  const endpoints = nodes.cluster.endpoints.join(',');
  return JSON.parse(await holdfast(build, 'level', '--endpoints', endpoints, '-w', 'json'));
}

/**
 * While a node supports a lower level than the others, the cluster stays at that level, and
 * `holdfast level` names the node. A release without a new level has nothing to wait for.
 */
export async function checkWaiting(nodes: Nodes, build: Build, olderId: string): Promise<void> {
  const { level, newestLevel, waitsFor, members } = await levelOf(nodes, build);
  const known = members.find(({ id }) => id === olderId)!.newestLevel;
  const isNamed = waitsFor?.startsWith(`${olderId} runs release`) === true;
  if (level === known && isNamed === known < newestLevel) return;
  const older = `${olderId} knows level ${known}`;
  throw new Error(`level ${level} of ${newestLevel} waits for ${waitsFor}, and ${older}`);
}

/** Many writes at once, from before the level rises until after it: each happens once. */
async function writeTogether(registry: Registry, raised: Promise<unknown>): Promise<void> {
  const keys = Array.from({ length: 30 }, (_, i) => `together/${i}`);
  let isRaised = false;
  void raised.then(
    () => (isRaised = true),
    () => (isRaised = true),
  );
  for (let rounds = 1, left = 3; left > 0; rounds++) {
    if (isRaised) left--;
    const records = await Promise.all(keys.map((key) => registry.put(key, `${rounds}`)));
    const wrong = records.find(({ version }) => version !== rounds);
    if (wrong !== undefined) throw new Error(`${wrong.key} has version ${wrong.version}`);
  }
}

/**
 * Raises the level while a lock is held, and uses the new features. No older build can use the data
 * from then on.
 */
export async function raiseLevel(
  nodes: Nodes,
  { older, build }: { readonly older: Build; readonly build: Build },
  step: Step,
): Promise<void> {
  const { level, newestLevel } = await levelOf(nodes, build);
  if (level === newestLevel) return;
  const endpoints = nodes.cluster.endpoints.join(',');
  const ask = (...words: readonly string[]): Promise<string> =>
    holdfast(build, '--endpoints', endpoints, ...words);
  await step('the level is raised, and a lock stays held that `list` does not show', () =>
    nodes.withClient(nodes.cluster.ids, async ({ registry }) => {
      const lock = await registry.lock(LOCK, { wait: '5s' });
      const raised = ask('level', '--raise');
      await writeTogether(registry, raised);
      await raised;
      const [holder] = await registry.lockQueue(LOCK);
      if (holder?.token !== lock.token) throw new Error(`${LOCK} was lost`);
      const listed = await ask('list', LOCK);
      if (listed !== '') throw new Error(`\`list\` printed ${listed}`);
      await lock.unlock();
    }),
  );
  await step('a limit is set while the cluster runs', () =>
    ask('limits', 'set', 'maxKeyBytes=2048'),
  );
  const [id] = nodes.cluster.ids;
  await step(`${older.name} refuses the data of ${id}, which then goes on with them`, () =>
    nodes.rejectsDataOf(id!, older),
  );
}
