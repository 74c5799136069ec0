/** A process that loads `Holdfast.service` on request: `node process.js JSON`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type * as Library from '../../src/index.ts';
import type { Figures } from '../measure/figures.ts';
import type { OverloadCall, OverloadRequest } from './spec.ts';

const KEYS = 1_000;
const LARGE_VALUE = 'x'.repeat(20_000);
const MAX_RECOVERY_MS = 40_000;

const { library }: { library: string } = JSON.parse(process.argv[2] ?? '');
const { Holdfast }: typeof Library = await import(pathToFileURL(library).href);
const service = Holdfast.service('bench');
const { registry, jobs } = service;
const queue = jobs.queue<number>('work');
let calls = 0;
let runs = 0;

const nothing = async (): Promise<void> => undefined;
const addOne = (record?: Library.RegistryRecord): string => String(Number(record?.text() ?? 0) + 1);
const CALLS: Record<OverloadCall, () => Promise<unknown>> = {
  put: () => registry.put(`key/${calls++ % KEYS}`, 'value'),
  'put of 20 KB': () => registry.put(`key/${calls++ % KEYS}`, LARGE_VALUE),
  'many locks': () => registry.withLock(`lock/${calls++}`, nothing),
  'one lock': () => registry.withLock('lock', { wait: '5s' }, nothing),
  update: () => registry.update('total', addOne),
  'update of many keys': () => registry.update(`total/${calls++ % KEYS}`, addOne),
  jobs: () => queue.add(calls++),
};

function stopwatch(): () => number {
  const beganMs = performance.now();
  return () => performance.now() - beganMs;
}

/** The peak also counts garbage, which V8 lets grow to a multiple of this. */
function liveBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function succeeds(call: Promise<unknown>): Promise<boolean> {
  return call.then(
    () => true,
    () => false,
  );
}

async function loop(call: OverloadCall, callers: number, forMs: number): Promise<Figures> {
  if (call === 'jobs' && calls === 0) queue.work(() => void runs++, { concurrency: 1_000 });
  const elapsedMs = stopwatch();
  const runsBefore = runs;
  let [served, failed] = [0, 0];
  const caller = async (): Promise<void> => {
    while (elapsedMs() < forMs) {
      if (await succeeds(CALLS[call]())) served++;
      else failed++;
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const runsPerSecond = (1000 * (runs - runsBefore)) / elapsedMs();
  return { perSecond: (1000 * served) / elapsedMs(), runsPerSecond, failed };
}

/** The rates are those of the second half. */
async function flood(call: OverloadCall, perSecond: number, forMs: number): Promise<Figures> {
  const bystander = await registry.acquire('bystander');
  const elapsedMs = stopwatch();
  let [sent, served, unknown] = [0, 0, 0];
  const count = (): void => void served++;
  const countError = ({ outcome }: Library.HoldfastError): void => {
    if (outcome === 'unknown') unknown++;
  };
  const sendUntil = async (endMs: number): Promise<void> => {
    while (elapsedMs() < endMs) {
      const due = (perSecond * elapsedMs()) / 1000;
      for (; sent < due; sent++) CALLS[call]().then(count, countError);
      await sleep(5);
    }
  };
  await sendUntil(forMs / 2);
  const [before, halfMs] = [{ served, runs }, stopwatch()];
  await sendUntil(forMs);
  const rates = {
    perSecond: (1000 * (served - before.served)) / halfMs(),
    runsPerSecond: (1000 * (runs - before.runs)) / halfMs(),
  };
  const recoveryMs = stopwatch();
  const liveMiB = liveBytes() / 2 ** 20;
  while (recoveryMs() < MAX_RECOVERY_MS && !(await succeeds(CALLS[call]()))) await sleep(50);
  return {
    ...rates,
    unknown,
    lostLocks: Number(bystander.signal.aborted),
    recoveryMs: recoveryMs(),
    liveMiB,
    peakMiB: process.resourceUsage().maxRSS / 1024,
  };
}

async function quiet(forMs: number): Promise<Figures> {
  const elapsedMs = stopwatch();
  let quietFailed = 0;
  while (elapsedMs() < forMs) {
    const call = registry.withLock('quiet', () => registry.put('quiet/key', 'value'));
    if (!(await succeeds(call))) quietFailed++;
    await sleep(100);
  }
  return { quietFailed };
}

async function responseTo(request: OverloadRequest): Promise<Figures | string> {
  if (request === 'role') return service.status().node?.role ?? 'client';
  if (request.type === 'quiet') return await quiet(request.forMs);
  if (request.type === 'loop') return await loop(request.call, request.callers, request.forMs);
  return await flood(request.call, request.perSecond, request.forMs);
}

await service.start();
process.on('message', (request: OverloadRequest) => {
  void responseTo(request).then((response) => process.send!(response));
});
process.on('disconnect', () => process.exit());
process.send!('ready');
