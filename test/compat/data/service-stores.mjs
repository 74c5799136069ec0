/** Folders of services without backups, whose stores are named, moved, or the program's own. */
/* oxlint-disable typescript/no-misused-promises -- in 0.7.0 the session store needs callbacks */
import { EventEmitter } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FileLogStore } from 'holdfast';
import { rateLimitStore } from 'holdfast/adapters/express-rate-limit';
import { sessionStore } from 'holdfast/adapters/express-session';
import { deepEqual, ok, refused, scratch } from '../checks.mjs';
import { readRecords } from './read.mjs';
import { jsonIn, keepsFields, withService } from './services.mjs';

const RECORD = 'data/holdfast-store.json';
const HOLDER = 'data/holdfast-holder';
const DAY_MS = 86_400_000;
/** The stores for Express hash an id with a slash. */
const HASHED_ID = '2001:db8::/56';

const fileStore = (path) => new FileLogStore({ path });

/** Returns a store that Holdfast does not recognize as one of its own. */
function customStore(directory) {
  const inner = fileStore(directory);
  const get = (own, name) => {
    if (name in own || typeof name === 'symbol') return own[name];
    return typeof inner[name] === 'function' ? inner[name].bind(inner) : inner[name];
  };
  return new Proxy({ kind: 'mine' }, { get, has: (_own, name) => name in inner });
}

/** The values of the option `store`, for the service in a folder. */
const OPTIONS = {
  none: () => undefined,
  file: () => 'file',
  sqlite: () => 'sqlite',
  level: () => 'level',
  instance: (folder) => fileStore(join(folder, 'data/own')),
  /** The path of the default store, where a move leaves a link. */
  former: (folder) => fileStore(join(folder, 'data/holdfast-log')),
  function: () => fileStore,
  custom: () => customStore,
};

/** For each folder, in order: the options that write it, that it rejects, and that open it. */
const FOLDERS = {
  'store-moved': { writers: ['none', 'sqlite'], readers: ['none', 'former', 'sqlite', 'file'] },
  'store-instance': { writers: ['instance'], readers: ['none', 'instance'] },
  'store-moved-instance': { writers: ['instance', 'level'], readers: ['none', 'level'] },
  'store-function': { writers: ['function'], readers: ['none', 'function'] },
  'store-custom': { writers: ['custom'], rejected: ['none'], readers: ['custom'] },
};

function withStore(folder, option, use) {
  const store = OPTIONS[option](folder);
  return withService(folder, { store, backups: undefined, backupInterval: undefined }, use);
}

function expressStores(registry) {
  const limits = rateLimitStore(registry, 'login');
  limits.init({ windowMs: DAY_MS });
  return { limits, sessions: sessionStore({ Store: EventEmitter }, registry) };
}

async function fill({ registry }) {
  const { limits, sessions } = expressStores(registry);
  await limits.increment(HASHED_ID);
  const cookie = { originalMaxAge: DAY_MS, maxAge: DAY_MS, expires: new Date(Date.now() + DAY_MS) };
  await promisify(sessions.set.bind(sessions))(HASHED_ID, { cookie, user: 'ada' });
  await registry.increment('counter', 1, { ttl: '1d' });
  await registry.expire('counter', '2d');
  await registry.put('counter', '5', { keepTtl: true });
  await registry.update('counter', (record) => `${record.text()}0`);
}

async function read({ registry }) {
  const { limits, sessions } = expressStores(registry);
  return {
    records: await readRecords(registry),
    hits: (await limits.get(HASHED_ID))?.totalHits,
    user: (await promisify(sessions.get.bind(sessions))(HASHED_ID))?.user,
  };
}

/** Resolves to the state, and to the names of the holder's sockets, which no archive keeps. */
async function write(name, folder) {
  const facts = {};
  for (const option of FOLDERS[name].writers) {
    await withStore(folder, option, async (service) => {
      await fill(service);
      facts.state = await read(service);
      const files = readdirSync(join(folder, HOLDER), { withFileTypes: true });
      facts.sockets = files.filter((file) => file.isSocket()).map((file) => file.name);
    });
  }
  return facts;
}

export async function makeServiceStores(directory) {
  const facts = {};
  for (const name of Object.keys(FOLDERS)) facts[name] = await write(name, join(directory, name));
  return facts;
}

function keepsNames(now, before) {
  for (const name of before) ok(now.includes(name), `${name} is missing in ${now.join(', ')}`);
}

/** The socket of a process is named for its start, its store and a random id. */
const formOf = (name) => name.replace(/^process-\d+-([a-z]+)-[\da-f]+$/, 'process-START-$1-ID');

/** After a rollback, the recording release looks for its own names in a folder of this build. */
async function checkWritesAlike(name, stored, sockets) {
  const folder = scratch();
  const written = await write(name, folder);
  const both = (look) => [look(folder), look(stored)];
  keepsNames(...both((one) => readdirSync(join(one, 'data'))));
  keepsFields(...both((one) => jsonIn(one, RECORD)), RECORD);
  deepEqual(...both((one) => readFileSync(join(one, HOLDER, 'unsaved'), 'utf8')));
  if (process.platform === 'linux') keepsNames(written.sockets.map(formOf), sockets.map(formOf));
}

export async function checkServiceStore(name, directory, { state, sockets }) {
  const stored = join(directory, name);
  const { rejected = [], readers } = FOLDERS[name];
  await checkWritesAlike(name, stored, sockets);
  for (const option of rejected) {
    await refused('configuration-mismatch', () => withStore(stored, option, read));
  }
  for (const option of readers) deepEqual(await withStore(stored, option, read), state);
}
