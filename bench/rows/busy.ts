/** Measures the calls of a service whose processes also serve requests, beside those of Redis. */
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Figures } from '../measure/figures.ts';
import { measured } from '../package.ts';
import { ask, Deployment, startReplicas, startRedisClient } from '../service/processes.ts';
import type { BusyReport, ServiceCall, ServiceRequest } from '../service/spec.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import { nameOfEarlier, type Bench, type Family } from './family.ts';

const CALLS: readonly ServiceCall[] = ['put', 'get', 'withLock'];
/** Each process is blocked for `ms` at random moments, for this share of its time. */
const PAGES = { ms: 10, share: 0.6 };
/** The process with the store renders documents, one after another. */
const DOCUMENT_MS = 300;
const CALL_EVERY_MS = 40;
const RUN_MS = { quick: 2_000, usual: 20_000 };
/** The turns of two builds are short, since the speed of a machine changes within a run. */
const TURN_MS = 1_000;
const HOLDER = 'has the store';
const BESIDE = 'beside it';

interface Caller {
  readonly role: string;
  readonly name: string;
  readonly child: ChildProcess;
}

/** The processes that run at the same time. Those of an earlier build take turns with ours. */
interface Group {
  readonly all: Deployment;
  readonly callers: Caller[];
}

async function startCallers(all: Deployment, library: string, folder: string, hasThread: boolean) {
  const spec = { system: 'holdfast', library } as const;
  const start = (variables: NodeJS.ProcessEnv): Promise<ChildProcess> =>
    all.start(spec, { ...variables, HOLDFAST_THREAD: String(hasThread) });
  const machine = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: `${folder}-${hasThread}` };
  const roles = new Map([
    [HOLDER, await start(machine)],
    [BESIDE, await start(machine)],
  ]);
  const replicas = await startReplicas(library, start);
  for (const role of ['leader', 'follower']) roles.set(role, await all.withRole(role, replicas));
  return Array.from(roles, ([role, child]): Caller => {
    return { role, name: hasThread ? `${role}, thread` : role, child };
  });
}

async function startBuild(all: Deployment, library: string, folder: string): Promise<Caller[]> {
  return [
    ...(await startCallers(all, library, folder, false)),
    ...(await startCallers(all, library, folder, true)),
  ];
}

/** Sends requests as a Poisson process, so that they arrive on a socket as a server's do. */
async function sendAtRandom(
  child: ChildProcess,
  meanMs: number,
  forMs: number,
  next: (count: number) => ServiceRequest,
): Promise<void> {
  const endMs = performance.now() + forMs;
  for (let count = 0, atMs = performance.now(); atMs < endMs; count++) {
    await sleep(Math.max(0, atMs - performance.now()));
    child.send(next(count));
    atMs -= meanMs * Math.log(Math.random());
  }
}

function callAtRandom({ child }: Caller, calls: readonly ServiceCall[], forMs: number) {
  return sendAtRandom(child, CALL_EVERY_MS, forMs, (n) => ({ timed: calls[n % calls.length]! }));
}

const page = (): ServiceRequest => ({ blockMs: PAGES.ms });

function servePages({ all, callers }: Group, forMs: number) {
  return Promise.all([
    ...all.processes
      .filter((one) => one.connected)
      .map((one) => sendAtRandom(one, PAGES.ms / PAGES.share, forMs, page)),
    ...callers.map((one) => callAtRandom(one, CALLS, forMs)),
  ]);
}

async function renderDocuments({ child }: Caller, forMs: number): Promise<void> {
  for (let leftMs = forMs; leftMs > 0; leftMs -= DOCUMENT_MS) {
    child.send({ blockMs: DOCUMENT_MS } satisfies ServiceRequest);
    await sleep(DOCUMENT_MS + 1);
  }
}

type Collect = (callers: readonly Caller[], situation: string) => Promise<void>;

async function serveInTurns(groups: readonly Group[], forMs: number): Promise<void> {
  for (let leftMs = forMs; leftMs > 0; leftMs -= TURN_MS) {
    for (const group of groups) await servePages(group, TURN_MS);
  }
}

async function measure(groups: readonly Group[], forMs: number, collect: Collect): Promise<void> {
  const callers = groups.flatMap((group) => group.callers);
  const inRole = (role: string): Caller[] => callers.filter((one) => one.role === role);
  await serveInTurns(groups, forMs);
  await collect(callers, `${100 * PAGES.share}% busy`);
  await Promise.all([
    ...inRole(HOLDER).map((one) => renderDocuments(one, forMs / 5)),
    ...inRole(BESIDE).map((one) => callAtRandom(one, ['put'], forMs / 5)),
  ]);
  await collect(inRole(BESIDE), 'beside a blocked holder');
}

async function run({ options, earlier, onRow }: Bench): Promise<void> {
  const directory = await makeWorkspace();
  const ours = new Deployment();
  const theirs = new Deployment();
  const forMs = options.quick ? RUN_MS.quick : RUN_MS.usual;
  const rows = new Map<string, { point: string; contestant: string; runs: Figures[] }>();
  const collect: Collect = async (callers, situation) => {
    for (const { name: contestant, child } of callers) {
      for (const [call, figures] of Object.entries(await ask<BusyReport>(child, 'report'))) {
        const point = `${call}, ${situation}`;
        const key = point + contestant;
        rows.set(key, { point, contestant, runs: [...(rows.get(key)?.runs ?? []), figures] });
      }
    }
  };
  try {
    const callers = await startBuild(ours, measured().library, join(directory, 'ours'));
    if (options.redis)
      callers.push({ role: '', name: 'redis', child: await startRedisClient(ours, directory) });
    const groups: Group[] = [{ all: ours, callers }];
    if (earlier !== undefined) {
      const former = await startBuild(theirs, earlier.library, join(directory, 'earlier'));
      const named = (one: Caller) => ({ ...one, name: nameOfEarlier(one.name, earlier.version) });
      groups.push({ all: theirs, callers: former.map(named) });
    }
    await serveInTurns(groups, forMs / 2);
    for (const { child } of groups.flatMap((group) => group.callers)) await ask(child, 'report');
    for (let count = 0; count < options.runs; count++) await measure(groups, forMs, collect);
  } finally {
    await Promise.all([ours.stop(), theirs.stop()]);
    await removeWorkspace(directory);
  }
  const ordered = [...rows.values()].toSorted((a, b) => a.point.localeCompare(b.point));
  for (const row of ordered) onRow({ family: 'busy', x: undefined, ...row });
}

export const busy: Family = {
  name: 'busy',
  about: 'Holdfast.service in processes that also serve requests, with and without `thread`',
  columns: [
    { figure: 'meanMs', title: 'mean ms', digits: 1 },
    { figure: 'failed', title: 'failed', digits: 0 },
    { figure: 'rssMiB', title: 'MiB', digits: 0 },
  ],
  headline: 'meanMs',
  peerOf: (contestant) => (contestant === 'redis' ? undefined : 'redis'),
  run,
};
