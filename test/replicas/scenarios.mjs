/** What happens to the manual's programs in a service's life. The scenarios mostly wait. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { storeKindsIn } from '../../dist/src/log-store/data-directory.js';
import { inPackage } from '../../dist/test/docs/compile.js';
import { Project } from '../../dist/test/service/one-machine/project.js';
import { freeAddresses } from '../../dist/test/support/ports.js';
import { thirdOf } from '../../dist/test/support/thirds.js';
import { THREAD_VARIABLE } from '../../dist/test/support/thread-variable.js';
import { startDns } from './dns.mjs';
import { deployJobs, killDuringJob, poisonJob } from './jobs.mjs';
import { listing, request, responder, Scenario, until } from './listings.mjs';
import { MISHAPS } from './mishaps.mjs';
import { pm2For } from './pm2.mjs';
import { Pods, untilVoters } from './pods.mjs';
import { SITUATIONS } from './situations.mjs';

const MAX_SCENARIO_MS = 480_000;
/** The log line of a replica, or of the node of a shared store. */
const BOOTSTRAP = /this replica begins the cluster|bootstrapped the cluster with local\b/g;

const times = (count, make) => Promise.all(Array.from({ length: count }, make));
const freePort = async () => (await freeAddresses(1))[0].split(':')[1];

/** Each old process drains a stream that never ends, and has to hand over meanwhile. */
async function deployWithStreams(scenario, isLong) {
  const discover = await scenario.writeJobs();
  let services = await scenario.startCluster(3);
  const check = await scenario.writeSteadily({ discover });
  const replace = async (old) => {
    const stream = await request(old.port, '/events');
    const successor = await scenario.startService();
    assert.equal(await old.kill('SIGTERM'), 0);
    await stream.ended;
    assert.match(stream.body, /data: drains/);
    assert.match(old.output, /has not drained/);
    return successor;
  };
  services = await Promise.all(services.map(replace));
  if (isLong) for (const old of services) await replace(old);
  return check();
}

/** One pod of the page "Deploy replicas" stays. Pairs of others get SIGTERM while they start. */
async function deleteWhileStarting(scenario, isLong) {
  const hosts = [1, 2, 3].map((last) => `127.${64 + (process.pid % 128)}.255.${last}`);
  let listed = 1;
  const dns = await startDns(() => hosts.slice(0, listed));
  scenario.defer(() => dns.close());
  const discover = `dns://${dns.address}/app.test:7400`;
  const secret = 's'.repeat(32);
  let count = 0;
  const startPod = async (probe) => {
    const name = `pod-${count++}`;
    const port = await freePort();
    const program = listing('docs/operators/how-to/deploy-replicas.md', 'Holdfast.service', {
      8080: "0, '127.0.0.1'",
    });
    scenario.write(`${name}.mjs`, program);
    const pod = scenario.start([`${name}.mjs`], {
      ...THREAD_VARIABLE,
      HOLDFAST_DISCOVER: discover,
      HOLDFAST_SECRET: secret,
      HOLDFAST_DATA: join(scenario.directory, name),
      HOLDFAST_VOTERS: '1',
      HOLDFAST_HTTP: `127.0.0.1:${port}`,
    });
    await until(
      `${name} passes ${probe}`,
      async () => (await request(port, probe))?.status === 200,
    );
    return Object.assign(pod, { port });
  };
  const first = await startPod('/livez');
  const words = await scenario.advised('init', [first]);
  const probed = await request(first.port, '/readyz');
  await probed.ended;
  assert.ok(probed.body.includes(`holdfast ${words.join(' ')}`), probed.body);
  await scenario.follow('init', [first], { HOLDFAST_SECRET: secret });
  const check = await scenario.writeSteadily({ discover, secret });

  // Discovery does not list the first pair, which therefore waits on a machine of any speed.
  await times(2, async () => {
    const pod = await startPod('/livez');
    assert.equal((await request(pod.port, '/readyz')).status, 503);
    assert.equal(await pod.kill('SIGTERM'), 0);
  });
  // The others are joining, or on a fast machine have just become ready.
  for (const delayMs of isLong ? [0, 100, 200, 400, 800, 1_600] : [200]) {
    const pods = await times(2, () => startPod('/livez'));
    listed = hosts.length;
    await sleep(delayMs);
    assert.deepEqual(await Promise.all(pods.map((pod) => pod.kill('SIGTERM'))), [0, 0]);
    listed = 1;
    await check();
  }
  return check();
}

async function reloadUnderPm2(scenario, isLong, installed, instances) {
  const program = await installed;
  const voters = { 'shutdown: true,': `$& voters: ${instances},` };
  const [discover, port] = [await scenario.writeJobs('', voters), await freePort()];
  const pm2 = pm2For(scenario, program, { PORT: port });
  const known = new Set();
  const allAreNew = async () => {
    const wanted = known.size + instances;
    await until(`${instances} new instances respond`, async () => {
      const { pid } = (await responder(port)) ?? {};
      return pid !== undefined && known.add(pid).size >= wanted;
    });
  };
  const timeouts = ['--kill-timeout', '30000', '--listen-timeout', '60000'];
  await pm2('start', 'server.mjs', '-i', String(instances), ...timeouts);
  const init = await scenario.holdfast(['init', '--discover', discover, '--cluster', 'shop']);
  assert.equal(init.code, 0, init.output);
  await allAreNew();
  const check = await scenario.writeSteadily({ discover });
  for (let left = isLong ? 3 : 1; left > 0; left--) {
    await pm2('reload', 'server');
    await allAreNew();
  }
  return check();
}

/** The instances of `Holdfast.service` share one store, whose kind each reload changes. */
async function reloadSharedStore(scenario, isLong, installed) {
  const project = new Project();
  scenario.defer(() => project[Symbol.asyncDispose]());
  const variables = { NODE_ENV: 'production', ...project.oneMachine() };
  const pm2 = pm2For(scenario, await installed, variables);
  const checkRelease = async (release) => {
    await until('four new instances write', () => project.writers().length === 4 * release);
    return project.check(project.writers().slice(-4));
  };
  const storeKinds = () => storeKindsIn(join(project.path, '.holdfast/shop'));
  project.write('store', 'file');
  const flags = ['--wait-ready', '--kill-timeout', '30000', '--listen-timeout', '60000'];
  await pm2('start', project.program, '--name', 'shop', '--cwd', project.path, '-i', '4', ...flags);
  let writes = await checkRelease(1);
  for (let release = 2; release <= (isLong ? 4 : 2); release++) {
    const store = ['sqlite', 'level', 'file'][release - 2];
    project.write('store', store);
    await pm2('reload', 'shop');
    // A new instance may hold the old store by now. It moves the data within a second of the last
    // old instance's end, and then has another address.
    await until(`the data move to the ${store} store`, () => storeKinds().includes(store));
    writes = await checkRelease(release);
    assert.equal(project.events('drains').length, 4 * (release - 1));
    assert.deepEqual(storeKinds(), [store]);
  }
  return writes;
}

/** The voter and the standby die in turns, and return on their disks. */
async function killOneOfTwo(scenario, isLong) {
  const pods = await Pods.begin(scenario, 'disk', 'voters: 1,');
  let pair = await pods.serveFirst(2);
  const check = await scenario.writeSteadily({ discover: pods.discover });
  for (let kill = 0; kill < (isLong ? 10 : 3); kill++) {
    const [voter] = await untilVoters(pair, 1);
    const standby = pair.find((one) => one !== voter);
    const [lost, survivor] = kill % 2 === 0 ? [voter, standby] : [standby, voter];
    await lost.kill('SIGKILL');
    if (lost === standby) await check();
    pair = [survivor, await pods.serve({ host: lost.host })];
    await check();
  }
  return check();
}

/** More clusters, or clusters that start together, overload two cores until elections fail. */
const LANES = 5;
const LANE_DELAY_MS = 4_000;

/**
 * Runs the scenarios side by side, and returns whether all have passed.
 * `words` select them by name, `pm2` is the result of `installPm2`, and the directory `logs` gets
 * the log of each that fails.
 */
export async function runScenarios({ isLong, words, pm2, logs }) {
  const scenarios = {
    'jobs: one ends its process': (one) => poisonJob(one, { isShared: false }),
    'jobs: one ends its process beside another': (one) => poisonJob(one, { isShared: true }),
    'jobs through deploys and a rollback': (one) => deployJobs(one, isLong),
    'jobs: a replica is killed during a run': killDuringJob,
    'one of two replicas is killed repeatedly': (one) => killOneOfTwo(one, isLong),
    'a deploy with open streams': (one) => deployWithStreams(one, isLong),
    'pods are deleted while they start': (one) => deleteWhileStarting(one, isLong),
    'pm2 reloads one instance': (one) => reloadUnderPm2(one, isLong, pm2, 1),
    'pm2 reloads three instances': (one) => reloadUnderPm2(one, isLong, pm2, 3),
    'pm2 reloads instances that share a store': (one) => reloadSharedStore(one, isLong, pm2),
    ...MISHAPS,
    ...SITUATIONS,
  };
  const isChosen = ([name]) => words.length === 0 || words.some((word) => name.includes(word));
  const chosen = thirdOf(Object.entries(scenarios)).filter(isChosen);
  assert.ok(chosen.length > 0, 'no scenario has such a name');
  const waiting = chosen.entries();
  const results = [];
  await inPackage(async (directory) => {
    const runLane = async (_, lane) => {
      await sleep(lane * LANE_DELAY_MS);
      for (const [at, [name, work]] of waiting) {
        const scenario = new Scenario(join(directory, String(at + 1)));
        results.push(await passes(name, scenario, work, join(logs, `scenario-${at + 1}.log`)));
      }
    };
    await Promise.all(Array.from({ length: Math.min(LANES, chosen.length) }, runLane));
  });
  return !results.includes(false);
}

async function passes(name, scenario, work, logFile) {
  const began = performance.now();
  const late = sleep(MAX_SCENARIO_MS, undefined, { ref: false }).then(() =>
    assert.fail('it hangs'),
  );
  try {
    const writes = await Promise.race([work(scenario), late]).finally(() => scenario.end());
    assert.equal(scenario.log.join('').match(BOOTSTRAP)?.length, scenario.bootstraps, 'bootstraps');
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    console.log(`${name}: ${seconds} s, ${writes} writes, none lost`);
    return true;
  } catch (error) {
    writeFileSync(logFile, scenario.log.join(''));
    console.error(`${name}:`, error, `\nThe log is in ${logFile}`);
    return false;
  }
}
