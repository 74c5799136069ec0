/**
 * The level of a cluster, if the new release has levels: nodes hold the old release's level until
 * all are upgraded, and then it is raised, under load.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { FIRST_LEVEL, supports } from '../../src/base/index.ts';
import type { Registry } from '../../src/client/index.ts';
import { cliOf, type Build } from './builds.ts';
import type { Nodes } from './nodes.ts';
import type { Step } from './steps.ts';

const LOCK = 'jobs/nightly';

async function holdfast(build: Build, ...words: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, [cliOf(build), ...words]);
  return stdout;
}

/** An unknown command shows the help of all. */
async function hasLevels(build: Build): Promise<boolean> {
  return (await holdfast(build, 'level', '--help')).startsWith('Usage: holdfast level');
}

/** The further arguments of `serve` that hold the level until it is raised here. */
export async function levelArguments(build: Build): Promise<readonly string[]> {
  return (await hasLevels(build)) ? ['--hold-level'] : [];
}

interface LevelResponse {
  readonly level: number;
  readonly newestLevel: number;
  readonly waitsFor: string | null;
  readonly members: readonly { readonly id: string; readonly newestLevel?: number }[];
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
  if (!(await hasLevels(build))) return;
  const { level, newestLevel, waitsFor, members } = await levelOf(nodes, build);
  const { newestLevel: known = FIRST_LEVEL } = members.find(({ id }) => id === olderId) ?? {};
  const isNamed = waitsFor?.startsWith(`${olderId} runs release`) === true;
  if (level === known && isNamed === known < newestLevel) {
    return await nodes.withClient(nodes.cluster.ids, ({ registry }) => checkTtls(registry, level));
  }
  const older = `${olderId} knows level ${known}`;
  throw new Error(`level ${level} of ${newestLevel} waits for ${waitsFor}, and ${older}`);
}

/** Below its level `keepTtl` fails clearly, and the writes of the same tick succeed. */
async function checkTtls(registry: Registry, level: number): Promise<void> {
  const key = 'ttls/tries';
  await registry.increment(key, 1, { ttl: '1h' });
  const [, kept] = await Promise.all([
    registry.increment(key),
    registry.put(key, '2', { keepTtl: true }).then(
      () => 'kept',
      (error: Error) => error.message,
    ),
    registry.increment(key),
  ]);
  assert.match(kept, supports(level, 'keepTtl') ? /^kept$/ : /level 7/);
  if (supports(level, 'leases')) assert.ok(await registry.expire(key, '2h'));
  const record = await registry.delete(key);
  assert.ok(record?.text() === '3' && record.expiresAt !== undefined);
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
  if (!(await hasLevels(build))) return;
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
      await checkTtls(registry, newestLevel);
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
