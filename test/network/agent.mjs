/** The program on a host. `Host.call` runs its functions. */
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, FileLogStore, Holdfast } from 'holdfast';
import * as servers from './servers.mjs';
import { Workload } from './workload.mjs';

const directory = process.argv[2];
const workload = new Workload();
/** This program's node or client. */
let holdfast;
let slowestLookupMs = 0;
const fastestMs = {};

async function timeOf(call) {
  const began = performance.now();
  await call();
  return performance.now() - began;
}

/** Makes each call, and returns its shortest time so far: load on the machine only adds to it. */
async function fastest(calls) {
  for (const [name, call] of Object.entries(calls)) {
    fastestMs[name] = Math.min(fastestMs[name] ?? Infinity, Math.round(await timeOf(call)));
  }
  return fastestMs;
}

/** Looks up a name of the hosts file, which takes time only if it waits for a thread. */
async function timeOwnLookups() {
  for (;;) {
    slowestLookupMs = Math.max(slowestLookupMs, await timeOf(() => lookup('localhost')));
    await sleep(250);
  }
}

const functions = {
  ...servers,
  async startNode(options) {
    const store = new FileLogStore({ path: join(directory, 'data') });
    // The hosts have no route to anything else.
    holdfast = await Holdfast.start({ ...options, store, insecure: true, log: console.log });
  },
  async connect(options) {
    holdfast = await connect(options);
  },
  status: () => holdfast.status(),
  lead: () => holdfast.transfer(holdfast.id),
  write: async () => void (await holdfast.registry.put('written', 'yes')),
  httpStatus: async (url) => (await fetch(url)).status,
  startWorkload: () => workload.start(holdfast, basename(directory)),
  checkWorkload: () => workload.check(),
  timeOwnLookups: () => void timeOwnLookups(),
  slowestLookupMs: () => slowestLookupMs,
  /** Times each kind of call, and as `tcp` one round trip to `other`. */
  async timeCalls(other) {
    const { registry } = holdfast;
    const key = `timed/${basename(directory)}`;
    const session = await registry.openSession();
    let lock;
    return fastest({
      tcp: async () => {
        const socket = createConnection(other);
        await once(socket, 'connect');
        socket.destroy();
      },
      put: () => registry.put(key, 'value'),
      get: () => registry.get(key),
      acquire: async () => (lock = await registry.acquire(`${key}/lock`)),
      release: () => lock.unlock(),
      lock: async () => (lock = await registry.lock(`${key}/lock`, { session })),
      unlock: () => lock.unlock(),
    });
  },
};

async function respond({ id, name, args }) {
  try {
    process.send({ id, value: await functions[name](...args) });
  } catch (error) {
    process.send({ id, error: `${name}: ${error.message}` });
  }
}

process.on('message', (message) => void respond(message));
