/**
 * `npm run test:adapters [-- --quick] [--callers N] [--verbose]`: runs the manual's listings for
 * Express and Keyv with the packed package, and with the real packages from the npm registry.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { blocksOf } from '../../dist/test/docs/pages.js';
import { freePorts, freeRange } from '../../dist/test/support/ports.js';
import { until } from '../../dist/test/support/until.js';
import { buildOf, entryOf, needsInit } from '../../dist/test/upgrade/builds.js';
import { RELEASES } from '../../dist/test/upgrade/releases.js';
import { wrongPages } from './redirects.mjs';
import { addressOf, Replicas } from './replicas.mjs';

const { values } = parseArgs({
  options: {
    quick: { type: 'boolean' },
    callers: { type: 'string' },
    verbose: { type: 'boolean' },
  },
});
/** The first callers of a flood ask for sessions of 16 KB, and the others for small ones. */
const LARGE_CALLERS = 2_500;
const FLOOD_CALLERS = Number(values.callers ?? (values.quick ? LARGE_CALLERS : 1_000_000));
const REPORT_EVERY = 2_500;
const FLOOD_IN_FLIGHT = 100;
const KEYS_PER_VISIT = 16;
const DEFAULT_MAX_KEYS = 10_000;
/** The short flood is too small to fill a limiter of the default size. */
const MAX_COUNTERS = values.quick ? 1_000 : DEFAULT_MAX_KEYS;
/** Without a bound, the sessions of the short flood would exceed this. */
const SMALL_STATE = 'settings: { maxStateBytes: 40e6 }';
/** On two busy cores, a burst of requests and an election together can outlast the default. */
const TIMEOUT = "registry: { requestTimeout: '20s' }";
const PACKAGES = [
  '@keyv/test-suite@2.1.2',
  '@types/express@5.0.6',
  '@types/express-session@1.19.0',
  '@types/node@26.6.13',
  'express@5.3.0',
  'express-rate-limit@8.7.6',
  'express-session@1.19.0',
  'keyv@5.6.0',
  'vite@7',
  'vitest@4.1.12',
];
/** Keyv 5.0.0 cannot be imported. */
const OLDEST = [
  'express@4.17.0',
  'express-rate-limit@7.0.0',
  'express-session@1.17.0',
  'keyv@5.0.1',
];
const LOGINS = values.quick ? 5 : 100;

const directory = mkdtempSync(join(tmpdir(), 'holdfast-adapters-'));
const replicas = new Replicas(directory, await freeRange());
process.once('exit', () => {
  replicas.kill();
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));

function run(command, ...parameters) {
  const env = { ...process.env, NO_COLOR: '1' };
  const options = { cwd: directory, env, encoding: 'utf8', timeout: 300_000 };
  const { status, stdout, stderr } = spawnSync(command, parameters, options);
  assert.equal(status, 0, stdout + stderr);
  return stdout.trim();
}

const write = (name, text) => writeFileSync(join(directory, name), text);
const listing = (page, at = 0) => blocksOf(`docs/developers/how-to/${page}.md`)[at].text;
const times = (length, call) => Promise.all(Array.from({ length }, call));

const app = listing('logins-and-rate-limits');
cpSync('test/adapters/project', directory, { recursive: true });
// In a window of 15 minutes, the long flood would bring the shared counters near their limit.
const sized = values.quick
  ? app.replace("'login'", `$&, { maxKeys: ${MAX_COUNTERS} }`)
  : app.replace('windowMs: 900_000', 'windowMs: 300_000');
write('app.mjs', sized.replace("service('shop'", `$&, { ${SMALL_STATE}, ${TIMEOUT} }`));
write('routes.mjs', listing('logins-and-rate-limits', 1));
write('keyv-store.mjs', listing('redis'));
write('package.json', '{ "private": true }');
// Without scripts, since `prepack` would delete the build that other suites are using.
const tarball = run('npm', 'pack', '--silent', '--ignore-scripts', resolve('.'));
const install = 'install --prefer-offline --ignore-scripts --legacy-peer-deps --no-audit --no-fund';
run('npm', ...install.split(' '), `./${tarball}`, ...PACKAGES);

test('the listing for Express compiles in strict TypeScript', () => {
  const awaited = `const store = sessionStore(session, node.registry);
    store.all().then(([one]) => store.destroy(one.id).then(() => one.cookie.path));
    store.get('a', (_error, data) => data?.cookie.path);`;
  const files = ['typed.mts', 'typed.cts'];
  for (const file of files) write(file, app.replace('COOKIE_SECRET', '$&!') + awaited);
  const flags = '--noEmit --strict --exactOptionalPropertyTypes --module nodenext --types node';
  run(resolve('node_modules/.bin/tsc'), ...flags.split(' '), ...files);
});

test('the stores work with require, in a client that is no administrator', async () => {
  const [port] = await freePorts(1);
  assert.equal(run(process.execPath, 'client.cjs', `127.0.0.1:${port}`), 'done');
});

test("the listing for Keyv passes Keyv's suite", () => {
  assert.match(run('node_modules/.bin/vitest', 'run'), /Tests +43 passed \(43\)/);
});

for (const age of ['oldest', 'newest']) {
  test(`the listings outlive an outage and a full state, with the ${age} libraries`, async () => {
    cpSync('test/adapters/project', join(directory, age), { recursive: true });
    const files = {
      'package.json': '{ "private": true }',
      'app.mjs': app
        .replace("service('shop'", "$&, { registry: { requestTimeout: '2s' } }")
        .replace('limit: 100', '$&, skipSuccessfulRequests: true'),
      'routes.mjs': listing('logins-and-rate-limits', 1),
      'everywhere.mjs': `export ${listing('logins-and-rate-limits', 2)}`,
      'keyv-store.mjs': listing('redis'),
      'imports.mjs': listing('express', 1)
        .replace('./holdfast.mjs', './app.mjs')
        .replace(/await node\.start[^]*/, 'export { app as imports };'),
      'signups.mjs': blocksOf('docs/developers/tutorials/nightly-job.md')[1]
        .text.replace(/import \{ mails.*/, "import { node } from './app.mjs';")
        .replace('mails.add', "node.jobs.queue('mails').add")
        .replace(/await node\.start[^]*/, 'export { app as signups };'),
    };
    for (const [name, text] of Object.entries(files)) write(`${age}/${name}`, text);
    if (age === 'oldest') run('npm', ...install.split(' '), '--prefix', age, ...OLDEST);
    assert.equal(run(process.execPath, `${age}/outage.mjs`), 'done');
  });
}

for (const [where, count] of Object.entries({ 'one process': 1, 'three replicas': 3 })) {
  test(`Chromium gets no wrong page in ${LOGINS} logins on ${where}`, async (t) => {
    const servers = new Replicas(directory, count === 1 ? 'local' : await freeRange());
    t.after(() => servers.kill());
    const starting = times(count, async () => (await servers.start('pages.mjs')).port);
    const [ports] = await Promise.all([starting, count > 1 && servers.init()]);
    assert.deepEqual(await wrongPages(ports, LOGINS), []);
  });
}

let callers = 0;
const logIn = async (query = '') =>
  (await replicas.post(`/login${query}`, { caller: ++callers })).cookie;
const userOf = async (cookie, to) => (await replicas.post('/user', { cookie, to })).body;

/** Sends 1,000 requests of a new caller at once, and resolves to that caller. */
async function checkLimit() {
  const caller = ++callers;
  const responses = await times(1_000, () => replicas.post('/login/try', { caller }));
  const tally = {};
  for (const { status, body } of responses)
    tally[body ?? status] = (tally[body ?? status] ?? 0) + 1;
  assert.deepEqual(tally, { 200: 100, 429: 900 });
  return caller;
}

/** Logs out while other requests have the session, and resolves to its cookie. */
async function checkLogout() {
  const cookie = await logIn();
  const slow = await times(2, async () => {
    const request = replicas.open('/slow', { cookie });
    request.flushHeaders();
    const [response] = await once(request, 'response');
    return (body) => request.end(body) && json(response);
  });
  assert.equal((await replicas.post('/logout', { cookie })).status, 200);
  assert.deepEqual([await slow[0]('change'), await slow[1]('touch')], ['ada', 'ada']);
  assert.equal(await userOf(cookie), null);
  return cookie;
}

/** Checks limits, logins and logouts during and after an event. */
async function checkThrough(event) {
  const ended = await checkLogout();
  const sliding = await logIn('?maxAge=30000');
  const over = new AbortController();
  const traffic = async () => {
    const caller = await checkLimit();
    do {
      await Promise.all([values.quick ? sleep(250) : checkLimit(), checkLogout()]);
      assert.equal(await userOf(sliding), 'ada');
    } while (!over.signal.aborted);
    return caller;
  };
  const [, caller] = await Promise.all([event().finally(() => over.abort()), traffic()]);
  assert.equal((await replicas.post('/login/try', { caller })).status, 429);
  assert.deepEqual([await userOf(sliding), await userOf(ended)], ['ada', null]);
}

/** A long flood outlasts the limiter's window, so its store need not be full at the end. */
async function notePeaks(peaks) {
  for (const prefix of ['rate-limits/', 'express-sessions/']) {
    const { body: keys } = await replicas.post(`/count?prefix=${prefix}`);
    peaks.set(prefix, Math.max(keys, peaks.get(prefix) ?? 0));
  }
}

/** Each caller gets a counter, and asks for a session. Resolves to the most keys by prefix. */
async function flood(cookie) {
  const peaks = new Map();
  const beganAt = Date.now();
  let visits = 0;
  await times(FLOOD_IN_FLIGHT, async () => {
    while (visits < FLOOD_CALLERS) {
      const visit = ++visits;
      const path = `/login/visit?bytes=${visit <= LARGE_CALLERS ? 16_000 : 20}`;
      const { status, body } = await replicas.post(path, { caller: ++callers });
      assert.equal(status, 200, String(body));
      if (visit % REPORT_EVERY === 0) console.log(`${visit} callers in ${Date.now() - beganAt} ms`);
      if (visit % 250 !== 0) continue;
      const job = await replicas.post('/job');
      assert.equal(job.status, 200, `jobs.add: ${String(job.body)}`);
      assert.equal(await userOf(cookie), 'ada');
      assert.equal(await userOf(await logIn()), 'ada');
      await notePeaks(peaks);
    }
  });
  return peaks;
}

async function killLeader(leader) {
  await replicas.end(leader, 'SIGKILL');
  await replicas.add();
}

let unfinishedStep;

/** A test that needs the replicas as the steps before it have left them. */
function step(name, body) {
  test(name, async () => {
    assert.equal(unfinishedStep, undefined, 'an earlier step has failed');
    unfinishedStep = name;
    await body();
    unfinishedStep = undefined;
  });
}

describe('three replicas of an Express service', () => {
  after(() => replicas.kill());

  step(
    'limits and logins hold in the first rollout, beside a replica of the last release',
    async () => {
      const release = RELEASES.at(-1);
      const build = buildOf(release, 'packed');
      const starting = replicas.start('earlier.mjs', entryOf(build));
      const [earlier] = await Promise.all([starting, needsInit(build) && replicas.init()]);
      await times(3, () => replicas.add());
      await checkLimit();
      await checkThrough(() => replicas.end(earlier, 'SIGTERM'));
    },
  );

  step('a login slides on a follower, while an unused one ends', async () => {
    const leader = await replicas.leader();
    const follower = replicas.serving.find((one) => one !== leader);
    const [used, unused] = await times(2, () => logIn('?maxAge=2500'));
    for (let request = 0; request < 7; request++) {
      await sleep(500);
      assert.equal(await userOf(used, follower), 'ada');
    }
    assert.equal(await userOf(unused), null);
  });

  step('limits and logins hold through a deploy', () => checkThrough(() => replicas.deploy()));

  step('limits and logins hold through a kill of the leader', async () => {
    const leader = await replicas.leader();
    await checkThrough(async () => {
      // The leader gets no requests of its own, and dies when the others have begun to count.
      replicas.serving = replicas.serving.filter((one) => one !== leader);
      const path = `/count?prefix=rate-limits/login/${addressOf(callers + 1)}`;
      await until('the counter', async () => (await replicas.post(path, { to: leader })).body > 0);
      await killLeader(leader);
    });
  });

  step(`${FLOOD_CALLERS} anonymous callers stop neither jobs, logins nor the limiter`, async () => {
    const [cookie, leader] = [await logIn(), await replicas.leader()];
    const faults = async () => {
      await killLeader(leader);
      await replicas.deploy();
    };
    const [peaks] = await Promise.all([
      flood(cookie),
      values.quick ? undefined : sleep(30_000).then(faults),
    ]);
    for (const [prefix, bound] of [
      ['rate-limits/', 2 * MAX_COUNTERS],
      ['express-sessions/', DEFAULT_MAX_KEYS],
    ]) {
      const keys = peaks.get(prefix);
      const inFlight = FLOOD_IN_FLIGHT * (prefix === 'rate-limits/' ? 1 : KEYS_PER_VISIT);
      assert.ok(keys > 0.7 * bound && keys <= bound + inFlight, `${prefix} has ${Number(keys)}`);
    }
    // The new caller shares a counter with a few of the flood, and all replicas count there.
    const options = { caller: ++callers };
    const { remaining } = await replicas.post('/login/try', options);
    assert.ok(remaining > 0 && remaining < 100, `${remaining} requests remain`);
    const responses = await times(200, () => replicas.post('/login/try', options));
    assert.equal(responses.filter(({ status }) => status === 200).length, remaining);
  });
});
