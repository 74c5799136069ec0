/** The parts of runs on any program: which faults come, the links, and what is left at the end. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { drawPlanFaults, PLAN_GROUPS } from '../../jepsen-lite/plan/draw-faults.ts';
import { PlanNetwork } from '../../jepsen-lite/plan/network.ts';
import { outputOf } from '../../jepsen-lite/plan/outputs.ts';
import { descendantsOf } from '../../jepsen-lite/plan/processes.ts';
import { Programs } from '../../jepsen-lite/plan/programs.ts';
import { servedShare } from '../../jepsen-lite/plan/violation-text.ts';
import { RandomSource, createRandom } from '../../jepsen-lite/simulation/random.ts';
import { until } from '../support/until.ts';
import { directory, FETCH, planFile, START } from './support/plan-files.ts';
import { MAIN, runJepsenLite } from './support/run-jepsen-lite.ts';

const POLL_MS = 10;
/** Much longer than a process takes to end on any machine. */
const LONG_MS = 60_000;

function kindsIn(faults: readonly string[]): string[] {
  return [...new Set(faults.map((one) => one.split(' ')[0]!))].toSorted();
}

test('[PLAN-6] the seed decides the faults, and each kind comes in short runs too', () => {
  const run = { clients: 5, faultsMs: 20_000, everyMs: 2_000, groups: PLAN_GROUPS };
  const drawn = (seed: number, nodes: readonly string[], groups = PLAN_GROUPS): string[] => {
    const faults = drawPlanFaults(new RandomSource(createRandom(seed)), { ...run, nodes, groups });
    assert.ok(!JSON.stringify(faults).includes('leader'), 'nothing is known of a leader');
    return faults.map(({ type, atMs, forMs }) => `${type} ${atMs} ${forMs}`);
  };
  assert.deepEqual(drawn(7, ['n1']), drawn(7, ['n1']));
  assert.notDeepEqual(drawn(7, ['n1']), drawn(8, ['n1']));
  for (let seed = 1; seed <= 20; seed++) {
    assert.deepEqual(kindsIn(drawn(seed, ['n1'])), ['clientCut', 'crash', 'disk', 'pause']);
    assert.deepEqual(kindsIn(drawn(seed, ['n1'], ['kill'])), ['crash']);
    const several = kindsIn(drawn(seed, ['n1', 'n2', 'n3'], ['kill', 'partition']));
    for (const kind of ['crash', 'partition']) assert.ok(several.includes(kind), kind);
  }
});

const read = (f: string, result: unknown): unknown => outputOf({ f, key: 'k' }, result);

test('[PLAN-11] what clients return is recorded as it is, and only null is no value', () => {
  const values = ['', '7', 7, 0, false, null, undefined, Buffer.from('7')];
  const recorded = ['', '7', '7', '0', false, null, null, '7'];
  assert.deepEqual(
    values.map((value) => read('get', value)),
    recorded,
  );
  assert.deepEqual(read('read', values), recorded);
  assert.deepEqual(read('read', undefined), []);
  for (const result of [0, false, { error: 'busy' }]) {
    assert.throws(
      () => read('read', result),
      /^HoldfastError: client: read returned .*, not a list$/,
    );
  }
  const txn = { f: 'txn', value: [['r', 'k', null]] };
  assert.deepEqual(outputOf(txn, [['r', 'k', [0, '']]]), [['r', 'k', ['0', '']]]);
  assert.throws(() => outputOf(txn, undefined), /txn returned nothing, not its steps/);
});

function call(atMs: number, type: Operation['type']): Operation {
  const end = type === 'info' ? null : atMs * 1e6;
  return { process: 0, f: 'get', call: 0, return: end, type, output: null };
}

test('[PLAN-8] a run says for how much of the time the program served', () => {
  const phases = [{ name: 'safety', fromMs: 1_000, toMs: 5_000 }] as const;
  const calls = [call(500, 'ok'), call(1_500, 'ok'), call(1_600, 'ok'), call(2_500, 'fail')];
  const history = [...calls, call(3_500, 'info'), call(4_900, 'ok'), call(5_500, 'ok')];
  assert.equal(servedShare({ phases, history }), 0.5);
});

test(
  '[PLAN-9] a fault hits all that a program has started, whatever group it is in',
  { skip: process.platform !== 'linux' },
  async () => {
    const start = 'setsid sleep 1000 & sleep 1000 & wait';
    const locations = { id: 'n1', port: 1, peerPort: 1, data: '', address: '', peerAddress: '' };
    const programs = new Programs({
      plan: { start, client: '' },
      nodes: [{ ...locations, nodes: [] }],
      cwd: directory,
      guard: { begun: () => undefined, ended: () => undefined },
      environmentOf: () => ({}),
      now: () => 0,
      onDeath: () => undefined,
    });
    programs.start('n1');
    const started = (): readonly number[] => descendantsOf(programs.pid('n1')!);
    await until('both have started', () => started().length >= 2);
    const all = started();
    await programs.kill('n1');
    for (const pid of all) await mustEnd(pid);
  },
);

/** Connects to a port, and sends a name repeatedly. */
const CALLER = `
  const socket = require('node:net').connect(Number(process.argv[1]), '127.0.0.1');
  setInterval(() => socket.write(process.argv[2]), 5);`;

test(
  '[PLAN-3] a link is cut between two nodes of any program, and all others stay',
  { skip: process.platform !== 'linux' },
  async (t) => {
    const heard = new Map<string, number>();
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.on('data', (bytes) => {
        const name = bytes.toString().slice(0, 2);
        heard.set(name, (heard.get(name) ?? 0) + 1);
      });
    }).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const pids = new Map<string, number | undefined>();
    const locations = ['n1', 'n2', 'n3'].map((id) => ({ id, port, peerPort: port }));
    const network = await PlanNetwork.open(
      locations,
      () => 0.5,
      (id) => pids.get(id),
    );
    t.after(() => network.close());
    const to = network.addresses('n1').peerAddress.split(':')[1]!;
    for (const id of ['n2', 'n3']) {
      // What a shell starts belongs to the node, too.
      const line = `'${process.execPath}' -e '${CALLER.replaceAll("'", '"')}' ${to} ${id} & wait`;
      const child = spawn(line, { shell: true, detached: true, stdio: 'ignore' });
      pids.set(id, child.pid);
      t.after(() => process.kill(-child.pid!, 'SIGKILL'));
    }
    const hears = async (id: string): Promise<void> => {
      const before = heard.get(id);
      await until('the node is heard again', () => heard.get(id) !== before);
    };
    await Promise.all([hears('n2'), hears('n3')]);
    network.cut([['n2', 'n1']]);
    await hears('n3');
    const before = heard.get('n2');
    for (let i = 0; i < 10; i++) await hears('n3');
    assert.equal(heard.get('n2'), before);
    network.heal([['n2', 'n1']]);
    await hears('n2');
  },
);

function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** A killed process exists until it has been reaped. */
async function mustEnd(pid: number): Promise<void> {
  const deadline = Date.now() + LONG_MS;
  while (isThere(pid) && Date.now() < deadline) await sleep(POLL_MS);
  assert.equal(isThere(pid), false);
}

test('[PLAN-5] Ctrl-C ends the program with all that it started, and its files', async () => {
  const reported = join(directory, 'told');
  const start = `sleep 1000 & echo $! $DATA > ${reported}; ${START}`;
  const plan = planFile({ start: JSON.stringify(start), client: FETCH });
  const child = spawn(process.execPath, [MAIN, 'run', plan, '--faults', 'pause'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let stdout = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  await until('the report', () => existsSync(reported) && readFileSync(reported, 'utf8') !== '');
  const [pid, data] = readFileSync(reported, 'utf8').trim().split(' ');
  assert.ok(isThere(Number(pid)) && existsSync(data!));
  child.kill('SIGINT');
  const [code] = (await once(child, 'close')) as [number];
  assert.equal(code, 3, stdout);
  assert.match(stdout, /\(interrupted\)/);
  assert.equal(existsSync(data!), false);
  await mustEnd(Number(pid));
});

test(
  '[PLAN-5] a program that goes to the background is rejected, and ended',
  { skip: process.platform !== 'linux' },
  async () => {
    const reported = join(directory, 'told-by-daemon');
    const daemon = `setsid sh -c 'echo $$ > ${reported}; exec ${START.replaceAll("'", '"')}'`;
    const start = JSON.stringify(
      `${daemon} > /dev/null 2>&1 & while [ ! -s ${reported} ]; do :; done`,
    );
    const plan = planFile({ start, client: FETCH });
    const { code, stderr } = await runJepsenLite('run', plan, '--faults', 'kill');
    assert.match(stderr, /exit code 0.*it has to stay in the foreground/);
    assert.equal(code, 2);
    await mustEnd(Number(readFileSync(reported, 'utf8')));
  },
);
