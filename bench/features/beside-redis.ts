/** Calls of a network client, beside the commands with which a program would use Redis. */
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Registry } from '../../src/index.ts';
import { measured } from '../package.ts';
import { RELEASE } from '../service/spec.ts';
import { calls, countOf, exactly, fill, keysUnder, sides, text, VALUE } from './feature.ts';
import type { Feature, Side } from './feature.ts';
import type { Redis, Systems } from './systems.ts';

const BOOK = "redis.call('hset', KEYS[1], ARGV[1], ARGV[2]) return redis.call('hlen', KEYS[1])";
const LOGIN_MS = 1_800_000;

interface Both {
  readonly registry: Registry;
  readonly redis: Redis;
  readonly systems: Systems;
}

function feature(
  about: Pick<Feature, 'name' | 'baseline' | 'size' | 'unit'>,
  prepare: (both: Both, size: number) => Promise<readonly [Side, Side]>,
): Feature {
  return {
    ...about,
    peer: 'redis',
    async prepare(systems, size) {
      const { registry } = await systems.server();
      return await prepare({ registry, redis: await systems.redis(), systems }, size);
    },
  };
}

const put = feature(
  { name: 'put', baseline: '`SET`, both 100 in flight', size: 100, unit: 'bytes' },
  async ({ registry, redis }, size) => {
    const keys = keysUnder('put', 3_000);
    const value = text(size);
    const ours = (at: number): Promise<unknown> => registry.put(keys[at]!, value);
    return sides(keys.length, 100, ours, (at) => redis.call('set', keys[at]!, value));
  },
);

const get = feature(
  { name: 'get', baseline: '`GET`, both one at a time', size: 1_000, unit: 'bytes' },
  async ({ registry, redis }, size) => {
    const value = text(size);
    await Promise.all([registry.put('key', value), redis.call('set', 'key', value)]);
    return sides(
      500,
      1,
      async () => exactly((await registry.get('key'))!.text().length, size),
      async () => exactly((await redis.call('get', 'key')).length, size),
    );
  },
);

const list = feature(
  { name: 'list', baseline: '`HGETALL`', size: 1_000, unit: 'keys' },
  async ({ registry, redis }, size) => {
    const keys = keysUnder('list', size);
    await fill(registry, keys);
    await calls(size, 1_000, (at) => redis.call('hset', 'list', keys[at]!, VALUE));
    return [
      async () => exactly(await countOf(registry.records({ prefix: 'list/' })), size),
      async () => Object.keys(await redis.hgetall('list')).length,
    ];
  },
);

const txn = feature(
  { name: 'txn', baseline: '`MULTI`', size: 50, unit: 'puts' },
  async ({ registry, redis, systems: { library } }, size) => {
    const keys = keysUnder('txn', size);
    const ours = (): Promise<unknown> =>
      registry
        .txn()
        .then(...keys.map((key) => library.op.put(key, VALUE)))
        .commit();
    return sides(10, 1, ours, () => redis.multi(keys.map((key) => ['set', key, VALUE])).exec());
  },
);

const withLock = feature(
  { name: 'with-lock', baseline: '`SET NX`, and a script to unlock', size: 10, unit: 'in flight' },
  async ({ registry, redis }, size) => {
    const names = keysUnder('lock', 20 * size);
    const release = await redis.call('script', 'load', RELEASE);
    const baseline = async (at: number): Promise<void> => {
      assert.equal(await redis.call('set', names[at]!, at, 'PX', 15_000, 'NX'), 'OK');
      await redis.call('evalsha', release, 1, names[at]!, at);
    };
    const ours = (at: number): Promise<void> => registry.withLock(names[at]!, async () => {});
    return sides(names.length, size, ours, baseline);
  },
);

interface LoginStore {
  set(id: string, data: object): Promise<unknown>;
  get(id: string): Promise<{ readonly cart: string }>;
}

const login = feature(
  { name: 'login', baseline: '`SET` and `GET`, as in connect-redis', size: 2_048, unit: 'bytes' },
  async ({ registry, redis }, size) => {
    const entry = join(dirname(measured().library), 'express-session.js');
    const { sessionStore } = await import(pathToFileURL(entry).href);
    const ours: LoginStore = sessionStore({ Store: Object }, registry);
    const baseline: LoginStore = {
      set: (id, data) => redis.call('set', id, JSON.stringify(data), 'PX', LOGIN_MS),
      get: async (id) => JSON.parse(await redis.call('get', id)),
    };
    const cart = text(size);
    const logIn = async (store: LoginStore): Promise<void> => {
      const id = crypto.randomUUID();
      const cookie = { originalMaxAge: LOGIN_MS, expires: new Date(Date.now() + LOGIN_MS) };
      await store.set(id, { cookie, cart });
      assert.ok((await store.get(id)).cart === cart);
    };
    return sides(
      100,
      10,
      () => logIn(ours),
      () => logIn(baseline),
    );
  },
);

const mapOpen = feature(
  { name: 'map-open', baseline: '`HGETALL` and `JSON.parse`', size: 500, unit: 'entries' },
  async ({ registry, redis }, size) => {
    const keys = keysUnder('flag', size);
    const value = { note: VALUE };
    const first = await registry.map('flags');
    await calls(size, 1_000, (at) => first.put(keys[at]!, value));
    await calls(size, 1_000, (at) => redis.call('hset', 'flags', keys[at]!, JSON.stringify(value)));
    await first.detach();
    const open = async (): Promise<number> => {
      const map = await registry.map('flags');
      exactly(map.size, size);
      await map.detach();
      return size;
    };
    const baseline = async (): Promise<number> => {
      const entries = Object.entries(await redis.hgetall('flags'));
      return new Map(entries.map(([key, json]) => [key, JSON.parse(json)])).size;
    };
    return [open, baseline];
  },
);

const watchCatchUp = feature(
  { name: 'watch-catch-up', baseline: '`XRANGE`', size: 1_000, unit: 'events' },
  async ({ registry, redis }, size) => {
    const from = (await registry.revision()) + 1;
    const keys = keysUnder('orders', size);
    await fill(registry, keys);
    await calls(size, 1_000, (at) => redis.call('xadd', 'orders', '*', keys[at]!, VALUE));
    return [
      () => countOf(registry.watch({ prefix: 'orders/', from }), size),
      async () => (await redis.call<unknown[]>('xrange', 'orders', '-', '+')).length,
    ];
  },
);

const watchLive = feature(
  { name: 'watch-live', baseline: '`SET` and `PUBLISH`', size: 10, unit: 'in flight' },
  async ({ registry, redis, systems }, size) => {
    const keys = keysUnder('live', 20 * size);
    const ours = async (): Promise<number> => {
      const seen = countOf(registry.watch({ prefix: 'live/' }), keys.length);
      await calls(keys.length, size, (at) => registry.put(keys[at]!, VALUE));
      return await seen;
    };
    let left = 0;
    let seen = Promise.withResolvers<number>();
    const subscriber = systems.closing(redis.duplicate());
    subscriber.on('message', () => --left === 0 && seen.resolve(keys.length));
    await subscriber.subscribe('live');
    const publish = (key: string): Promise<unknown> =>
      Promise.all([redis.call('set', key, VALUE), redis.call('publish', 'live', key + VALUE)]);
    const baseline = async (): Promise<number> => {
      left = keys.length;
      seen = Promise.withResolvers();
      await calls(keys.length, size, (at) => publish(keys[at]!));
      return await seen.promise;
    };
    return [ours, baseline];
  },
);

/** The machine runs in the process that calls it. */
const machine: Feature = {
  name: 'machine',
  baseline: 'a script, both 100 in flight',
  size: 1_000,
  unit: 'entries',
  peer: 'redis',
  async prepare(systems, size) {
    const { defineStateMachine, ofType, StateMap } = systems.library;
    const seats = defineStateMachine({
      name: 'seats',
      version: 1,
      command: ofType<{ seat: string; name: string }>(),
      state: () => ({ taken: new StateMap<string, string>() }),
      apply({ taken }, { seat, name }) {
        taken.set(seat, name);
        return taken.size;
      },
    });
    const booking = (await systems.embedded({ machines: { seats } })).machine(seats);
    const redis = await systems.redis();
    const script = await redis.call('script', 'load', BOOK);
    const keys = keysUnder('seat', size);
    const ours = (at: number): Promise<unknown> =>
      booking.propose({ seat: keys[at % size]!, name: VALUE });
    const baseline = (at: number): Promise<unknown> =>
      redis.call('evalsha', script, 1, 'seats', keys[at % size]!, VALUE);
    for (const book of [ours, baseline]) await calls(size, 1_000, book);
    return sides(2_000, 100, ours, baseline);
  },
};

export const BESIDE_REDIS: readonly Feature[] = [
  put,
  get,
  list,
  txn,
  withLock,
  login,
  mapOpen,
  watchCatchUp,
  watchLive,
  machine,
];
