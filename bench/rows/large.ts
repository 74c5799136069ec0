/** Loads a large state into one node through etcd's API, and then restarts the node. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../../test/etcd/support/client.ts';
import type { Figures, Row } from '../measure/figures.ts';
import { contest, stateless, type Bench, type Family } from './family.ts';
import { etcdAsPeer, systemsOf, type Servers, type System } from './systems.ts';

const MEGABYTES = 1000;
const QUICK_MEGABYTES = 40;
const VALUE_BYTES = 4000;
const PUTS_IN_TRANSACTION = 50;
const IN_FLIGHT = 8;
/** It is coprime to the number of keys, so that every key is written once, in scattered order. */
const STRIDE = 7919;
const PREFIX = '/registry/pods/';
const ALL_KEYS = { key: Buffer.from(PREFIX), range_end: Buffer.from('/registry/pods0') };
const PATIENCE_MS = 180_000;
const RETRY_MS = 25;
/** SIGKILL comes first, since the snapshot that SIGTERM causes would shorten its restart. */
const SIGNALS = ['SIGKILL', 'SIGTERM'] as const;

function keyAt(number: number): Buffer {
  return Buffer.from(`${PREFIX}${String(number).padStart(9, '0')}`);
}

/** Repeats a call until it succeeds. Rejects if the server has ended, or if it takes too long. */
async function retried<T>(servers: Servers, call: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await servers.cpuMs();
      await sleep(RETRY_MS);
    }
  }
}

/** Lends a new connection, which is closed if the server stops responding. */
async function withClient<T>(
  servers: Servers,
  work: (client: EtcdClient) => Promise<T>,
): Promise<T> {
  const client = new EtcdClient(servers.endpoints[0]!);
  const timer = setTimeout(() => client.close(), 3 * PATIENCE_MS);
  try {
    return await work(client);
  } finally {
    clearTimeout(timer);
    client.close();
  }
}

async function load(servers: Servers, keys: number): Promise<Figures> {
  const value = randomBytes(VALUE_BYTES);
  let next = 0;
  const worker = async (client: EtcdClient): Promise<void> => {
    while (next < keys) {
      const first = next;
      next += PUTS_IN_TRANSACTION;
      const success = Array.from({ length: PUTS_IN_TRANSACTION }, (_, i) => ({
        request_put: { key: keyAt(((first + i) * STRIDE) % keys), value },
      }));
      await retried(servers, () => client.call('Txn', { success }));
    }
  };
  const [before, began] = [await servers.cpuMs(), performance.now()];
  await withClient(servers, (client) =>
    Promise.all(Array.from({ length: IN_FLIGHT }, () => worker(client))),
  );
  return secondsOf((await servers.cpuMs()) - before, began);
}

/** Measures from the start of the process to its first linearizable read. */
async function restart(
  servers: Servers,
  signal: (typeof SIGNALS)[number],
  keys: number,
): Promise<Figures> {
  const signalled = performance.now();
  await servers.kill(signal);
  const began = performance.now();
  servers.restart();
  await retried(servers, () =>
    withClient(servers, (client) => client.call('Range', { key: keyAt(0) })),
  );
  const figures = secondsOf(await servers.cpuMs(), began);
  const { count } = await withClient(servers, (client) =>
    client.call('Range', { ...ALL_KEYS, count_only: true }),
  );
  if (count !== keys) throw new Error(`${count} of ${keys} keys are there after ${signal}`);
  return { ...figures, stopSeconds: (began - signalled) / 1000 };
}

function secondsOf(cpuMs: number, began: number): Figures {
  return { cpuSeconds: cpuMs / 1000, wallSeconds: (performance.now() - began) / 1000 };
}

/** Returns the figures of each step by its label. */
async function measure(system: System, megabytes: number): Promise<Map<string, Figures>> {
  const keys = (megabytes * 1e6) / VALUE_BYTES;
  const size = `${megabytes.toLocaleString('en')} MB`;
  const servers = await system.start(1);
  try {
    const steps = new Map([[`load ${size}`, await load(servers, keys)]]);
    for (const signal of SIGNALS) {
      steps.set(`restart with ${size} after ${signal}`, await restart(servers, signal, keys));
    }
    return steps;
  } finally {
    await servers.stop();
  }
}

/** One round yields a run for each of three rows, since the restarts need the loaded state. */
async function run(bench: Bench): Promise<void> {
  const megabytes = bench.options.quick ? QUICK_MEGABYTES : MEGABYTES;
  const rounds = new Map<string, Map<string, Figures>[]>();
  const entrants = systemsOf(bench).map((system) =>
    stateless(system.name, async () => {
      rounds.set(system.name, [
        ...(rounds.get(system.name) ?? []),
        await measure(system, megabytes),
      ]);
      return {};
    }),
  );
  const finished: Row[] = [];
  const onRow = (row: Row): void => void finished.push(row);
  await contest({ ...bench, onRow }, 'large', [{ label: 'load and restarts' }], entrants);
  for (const point of [...rounds.values()][0]?.[0]?.keys() ?? []) {
    for (const row of finished) {
      const runs = rounds.get(row.contestant)!.map((steps) => steps.get(point)!);
      bench.onRow({ ...row, point, runs });
    }
  }
}

export const large: Family = {
  name: 'large',
  about: "one node loads values of 4 kB through etcd's API, and restarts after SIGKILL and SIGTERM",
  columns: [
    { figure: 'cpuSeconds', title: 'server s', digits: 2 },
    { figure: 'wallSeconds', title: 'wall s', digits: 2 },
    { figure: 'stopSeconds', title: 's to stop', digits: 2 },
  ],
  headline: 'cpuSeconds',
  peerOf: etcdAsPeer,
  run,
};
