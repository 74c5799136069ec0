/** A process that calls `Holdfast.service` or Redis on request: `node process.js JSON`. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import { RELEASE } from './spec.ts';
import type { BusyReport, ServiceCall, ServiceRequest, ServiceSpec, Turn } from './spec.ts';

const VALUE = 'v'.repeat(256);
const TIMED_KEYS = 100;
const LOCK_TTL_MS = 10_000;

interface System extends Record<ServiceCall, (key: string) => Promise<unknown>> {
  role(): string;
}

async function ofHoldfast(library: string): Promise<System> {
  const { Holdfast }: typeof Library = await import(pathToFileURL(library).href);
  const service = Holdfast.service('bench');
  await service.start();
  const { registry } = service;
  return {
    role: () => service.status().node?.role ?? 'client',
    put: (key) => registry.put(key, VALUE),
    get: (key) => registry.get(key),
    'local get': (key) => registry.get(key, { consistency: 'local' }),
    withLock: (key) => registry.withLock(`lock/${key}`, async () => undefined),
  };
}

function ofRedis(library: string, port: number): System {
  const { Redis } = createRequire(import.meta.url)(library);
  const client = new Redis({ host: '127.0.0.1', port, enableAutoPipelining: true });
  client.defineCommand('release', { numberOfKeys: 1, lua: RELEASE });
  return {
    role: () => 'client',
    put: (key) => client.set(key, VALUE),
    get: (key) => client.get(key),
    'local get': (key) => client.get(key),
    async withLock(key) {
      const holder = randomUUID();
      assert.ok(await client.set(`lock/${key}`, holder, 'PX', LOCK_TTL_MS, 'NX'));
      await client.release(`lock/${key}`, holder);
    },
  };
}

const spec: ServiceSpec = JSON.parse(process.argv[2] ?? '');
const system =
  spec.system === 'redis' ? ofRedis(spec.library, spec.port) : await ofHoldfast(spec.library);

const cell = new Int32Array(new SharedArrayBuffer(4));
let timed: Promise<{ readonly call: ServiceCall; readonly ms: number; hasFailed: boolean }>[] = [];

function beginTimed(call: ServiceCall): void {
  const beganMs = performance.now();
  const result = (hasFailed: boolean) => () => ({
    call,
    ms: performance.now() - beganMs,
    hasFailed,
  });
  const key = `${process.pid}/${timed.length % TIMED_KEYS}`;
  timed.push(system[call](key).then(result(false), result(true)));
}

async function report(): Promise<BusyReport> {
  const results = await Promise.all(timed);
  timed = [];
  const found: BusyReport = {};
  for (const kind of new Set(results.map(({ call }) => call))) {
    const own = results.filter(({ call }) => call === kind);
    found[kind] = {
      meanMs: own.reduce((sum, { ms }) => sum + ms, 0) / own.length,
      failed: own.filter(({ hasFailed }) => hasFailed).length,
      rssMiB: process.memoryUsage.rss() / 2 ** 20,
    };
  }
  return found;
}

async function responseTo(request: ServiceRequest): Promise<Turn | BusyReport | string | void> {
  if (request === 'role') return system.role();
  if (request === 'report') return await report();
  // It sleeps, so that the processes act as if each had a core.
  if ('blockMs' in request) return void Atomics.wait(cell, 0, 0, request.blockMs);
  if ('timed' in request) return beginTimed(request.timed);
  const call = system[request.call];
  const keys = Array.from({ length: request.inFlight }, (_, worker) => `key/${worker}`);
  const beganMs = performance.now();
  let calls = 0;
  // A turn is short, so the calls that outlast it count too, with their time.
  const lane = async (key: string): Promise<void> => {
    for (; performance.now() - beganMs < request.measureMs; calls++) await call(key);
  };
  await Promise.all(keys.map(lane));
  return { calls, tookMs: performance.now() - beganMs };
}

process.on('message', (request: ServiceRequest) => {
  void responseTo(request).then((response) => response === undefined || process.send!(response));
});
process.on('disconnect', () => process.exit());
process.send!('ready');
