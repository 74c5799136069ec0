/** The commands of `jepsen-lite`. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, match, ok } from '../checks.mjs';
import { directory, jepsenLite } from './commands.mjs';
import { json } from './shapes.mjs';

const CLUSTER = '--time 1s --nodes 3 --clients 2 --workload register --extras none';
const has = (file) => existsSync(join(directory, file));

async function simulations() {
  match(await jepsenLite(0, '--help'), /Exit codes: 0 passed/);
  const many = '--seeds 1..2 --twice 50% --keep-going --jobs 1 --shrink 1s --no-shrink';
  const saved = `--save ${directory} --report sim.html -w json`;
  ok(json('simulate', await jepsenLite(0, `simulate ${CLUSTER} ${many} ${saved}`)));
  ok(has('sim.html'));
  json('replay', await jepsenLite(0, `replay --seed 1 ${CLUSTER} --log --report r.html -w json`));
}

const LOCK_TEST = `
export default {
  setup: () => ({ count: 0 }),
  async workload({ registry, invoke, pause, stopped }, row) {
    const count = () => registry.withLock('l', { wait: '1s' }, () => ++row.count);
    while (!stopped()) await invoke('count', { key: 'l' }, count).then(() => pause(50));
  },
  check: () => undefined,
};`;

async function simulatedLocks() {
  writeFileSync(join(directory, 'locks.mjs'), LOCK_TEST);
  const small = '--seeds 1 --time 1s --nodes 3 --clients 2';
  await jepsenLite(0, `simulate --machine locks.mjs --clocks bad --faults pause-holder ${small}`);
  for (const workload of ['holds', 'jobs']) {
    await jepsenLite(0, `simulate --workload ${workload} --extras none ${small}`);
  }
}

const historyOf = (output) =>
  [
    '{"process":1,"f":"put","key":"k","value":"7","call":1,"return":9,"type":"ok","output":null}',
    `{"process":2,"f":"get","key":"k","call":10,"return":19,"type":"ok","output":"${output}"}`,
  ].join('\n');

function txnOf(call, step, done = step) {
  const times = { call, return: call + 1 };
  return JSON.stringify({
    process: 1,
    f: 'txn',
    value: [step],
    ...times,
    type: 'ok',
    output: [done],
  });
}

async function histories() {
  writeFileSync(join(directory, 'good.jsonl'), historyOf(7));
  writeFileSync(join(directory, 'bad.jsonl'), historyOf(8));
  const options = '--time-limit 5s --skew 1ms --drift 0.01 --margin 10s -w json';
  ok(json('check', await jepsenLite(0, `check good.jsonl --model register ${options}`)));
  await jepsenLite(1, 'check bad.jsonl --model register');
  await jepsenLite(0, 'check good.jsonl --model register --initial null --report check.html');
  ok(has('check.html'));
  const txns = [txnOf(1, ['append', 'k', '1']), txnOf(3, ['r', 'k', null], ['r', 'k', ['1']])];
  writeFileSync(join(directory, 'txn.jsonl'), txns.join('\n'));
  await jepsenLite(0, 'check txn.jsonl --model transactions --level serializable');
}

async function mutants() {
  match(await jepsenLite(0, 'mutants --list'), /1/);
  const bug = { id: 'x', breaks: 'majorities', file: 'src/raft/quorum.js', text: 'no such text' };
  writeFileSync(join(directory, 'bugs.json'), JSON.stringify([{ ...bug, replacement: '' }]));
  await jepsenLite(2, 'mutants --file bugs.json');
  const options = '--budget 1s --time 1s --shrink 1s --no-shrink --table m.md';
  await jepsenLite(2, `mutants --only nonsense ${options}`);
}

async function realDisks() {
  const images = 'crash-images --store sqlite --images 5 --seed 1 --recorder any -w json';
  json('crash-images', await jepsenLite(0, images));
  await jepsenLite(1, 'crash-images --images 20 --unsafe');
}

async function realClusters() {
  const cluster = '--time 1s --round 1s --nodes 3 --clients 1 --workload register --store sqlite';
  const files = '--history run.jsonl --report real.html -w json';
  const line = `real --seed 1 ${cluster} --faults kill --keep-going ${files}`;
  ok(json('real', await jepsenLite(0, line)));
  ok(has('run.jsonl') && has('real.html'));
}

async function orders() {
  const faults = '--timeouts --crashes --slow-writes --cuts --losses --repeats';
  const events = '--reads --transfers --changes --snapshots --ticks';
  const counts = `${faults} ${events}`.split(' ').map((flag) => `${flag} 0`);
  const bounds = '--nodes 3 --commands 1 --single-entries --surprises 1 --time 60s --memory 200';
  ok(json('explore', await jepsenLite(0, `explore ${bounds} ${counts.join(' ')} -w json`)));
  await jepsenLite(0, 'explore --empty --nodes 1 --surprises 0');
  await jepsenLite(2, 'explore --mutant nonsense --file bugs.json --steps 0');
}

/** A server of one process that keeps its keys in memory, and the plan that tests it. */
const SERVER = `
import { createServer } from 'node:http';
const values = new Map();
createServer(({ url }, response) => {
  const [, key, value] = url.split('/');
  if (value !== undefined) values.set(key, value);
  response.end(JSON.stringify(values.get(key) ?? null));
}).listen(Number(process.argv[2]), '127.0.0.1');`;
const PLAN = `
const call = async (port, path) => (await fetch('http://127.0.0.1:' + port + '/' + path)).json();
export default {
  start: ({ port }) => [process.execPath, 'server.mjs', String(port)],
  client: ({ port }) => ({
    put: ({ key, value }) => call(port, key + '/' + value),
    get: ({ key }) => call(port, key),
  }),
};`;

async function plans() {
  writeFileSync(join(directory, 'server.mjs'), SERVER);
  writeFileSync(join(directory, 'plan.mjs'), PLAN);
  const options = '--seed 1 --time 1s --every 400ms --clients 2 --faults pause --ready 60s';
  const files = '--history plan.jsonl --report plan.html --save plan-saved -w json';
  ok(json('run', await jepsenLite(0, `run plan.mjs ${options} ${files}`)));
  ok(has('plan.jsonl') && has('plan.html'));
}

export async function checkJepsenLite() {
  await check('jepsen-lite simulate, replay', simulations);
  await check('jepsen-lite simulate of locks and jobs', simulatedLocks);
  await check('jepsen-lite check', histories);
  await check('jepsen-lite mutants', mutants);
  await check('jepsen-lite crash-images', realDisks);
  await check('jepsen-lite real', realClusters);
  await check('jepsen-lite explore', orders);
  await check('jepsen-lite run', plans);
}
