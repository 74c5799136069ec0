/** Jobs with default options in real replicas. Their handlers ignore `signal`, as many do. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'holdfast';
import { until } from './listings.mjs';

const ADD_EVERY_MS = 100;
/** What the page "Jobs" promises for the repeat after a kill. */
const REPEAT_WITHIN_MS = 60_000;
const RESTART_MS = 10_000;

/** Version 0 has no queue. Each later one has another rule. */
const DECLARATIONS = `
const version = Number(process.env.VERSION);
const work = async (ms, { id, attempt }) => {
  console.log(\`begins \${id} \${attempt} \${Date.now()}\`);
  if (ms === 'poison') process.exit(3);
  await new Promise((resolve) => setTimeout(resolve, attempt === 1 ? ms : 0));
  console.log(\`ends \${id}\`);
};
if (version > 0) {
  node.jobs.queue('work').work(work);
  const cron = \`*/\${1 + (version % 2)} * * * * *\`;
  if (!process.env.NO_SCHEDULE) node.jobs.cron('tick', cron, (run) => work(1_500, run));
}
`;

async function begin(scenario, version, variables = {}) {
  const discover = await scenario.writeJobs(DECLARATIONS);
  const start = (VERSION) => scenario.startService({ ...variables, VERSION });
  const services = await scenario.startCluster(3, { ...variables, VERSION: version });
  const client = await connect({ discover });
  scenario.defer(() => client.close());
  return { start, services, jobs: client.jobs, registry: client.registry };
}

/** The runs that have begun, in all processes. */
function runsOf(scenario) {
  const lines = scenario.log.join('').matchAll(/begins (\S+) (\d+) (\d+)/g);
  return Array.from(lines, ([, id, attempt, at]) => ({ id, attempt: +attempt, at: +at }));
}

/** The first deploy brings the jobs into a running service, and the last one is a rollback. */
export async function deployJobs(scenario, isLong) {
  const { start, services, jobs } = await begin(scenario, 0);
  const added = [];
  const stopping = new AbortController();
  scenario.defer(() => stopping.abort());
  const adding = (async () => {
    for (let i = 0; !stopping.signal.aborted; i++) {
      const add = jobs.queue('work').add(i % 20 === 0 ? 5_000 : (i * 37) % 300);
      await add.then(({ id }) => added.push(id)).catch((error) => scenario.log.push(`${error}\n`));
      await sleep(ADD_EVERY_MS);
    }
  })();
  const last = isLong ? 10 : 2;
  for (const version of [...Array.from({ length: last }, (_, i) => i + 1), last - 1]) {
    for (const [i, old] of services.entries()) {
      services[i] = await start(version);
      assert.equal(await old.kill('SIGTERM'), 0);
    }
  }
  stopping.abort();
  await adding;
  await until('all jobs are done', async () => !(await jobs.list({ queue: 'work' })).length);
  const { cron } = (await jobs.schedules()).find(({ name }) => name === 'tick');
  assert.equal(cron, '*/2 * * * * *');
  const ids = runsOf(scenario).map(({ id }) => id);
  assert.deepEqual(
    ids.filter((id, i) => ids.indexOf(id) !== i),
    [],
    'jobs were repeated',
  );
  const log = scenario.log.join('');
  assert.deepEqual(
    added.filter((id) => !log.includes(`ends ${id}\n`)),
    [],
    'jobs were lost',
  );
  assert.ok(ids.some((id) => id.startsWith('tick:')));
  return added.length;
}

export async function killDuringJob(scenario) {
  const { start, services, jobs } = await begin(scenario, 1);
  const { id } = await jobs.queue('work').add(600_000);
  const runner = await until('the job runs', () => services.find((one) => one.output.includes(id)));
  const killedAt = Date.now();
  await runner.kill('SIGKILL');
  await start(1);
  const repeat = () => runsOf(scenario).find((run) => run.id === id && run.attempt === 2);
  const afterMs = (await until('the job is repeated', repeat)).at - killedAt;
  console.log(`a job was repeated ${(afterMs / 1000).toFixed(1)} s after the kill`);
  assert.ok(afterMs <= REPEAT_WITHIN_MS);
  return 1;
}

/**
 * Each replica that the job ends is replaced after the first back-off of Kubernetes. A loss that it
 * shares with another job grants a third run. A schedule would share one by chance, so none runs.
 */
export async function poisonJob(scenario, { isShared }) {
  const { start, services, jobs, registry } = await begin(scenario, 1, { NO_SCHEDULE: '1' });
  // One process claims all jobs of a transaction.
  const data = isShared ? [600_000, 'poison'] : ['poison'];
  const adds = await Promise.all(data.map((one) => jobs.queue('work').op(one)));
  const { results } = await registry
    .txn()
    .then(...adds)
    .commit();
  const { id } = results.at(-1);
  const runs = isShared ? 3 : 2;
  const ended = () => services.filter(({ hasEnded }) => hasEnded);
  for (let run = 1; run <= runs; run++) {
    const victim = await until(`run ${run} ends its process`, () => ended()[0]);
    await sleep(RESTART_MS);
    assert.equal(ended().length, 1, 'the job has cost the majority');
    services[services.indexOf(victim)] = await start(1);
  }
  await until('it is a dead letter', async () => (await jobs.get(id))?.state === 'dead');
  assert.deepEqual(ended(), []);
  assert.equal(runsOf(scenario).filter((run) => run.id === id).length, runs);
  await until(
    'no other job is left',
    async () => (await jobs.list({ queue: 'work' })).length === 1,
  );
  assert.doesNotMatch(scenario.log.join(''), /a majority of the voters must run/);
  return 1;
}
