/** `jepsen-lite run` pauses the holders of locks beyond their TTL. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { HolderPauses } from '../../jepsen-lite/plan/holder-pauses.ts';
import { Holders, type Holder } from '../../jepsen-lite/plan/holders.ts';
import { servedShare } from '../../jepsen-lite/plan/violation-text.ts';
import { RandomSource } from '../../jepsen-lite/simulation/random.ts';
import { FakePage } from './support/fake-page.ts';
import { directory, FETCH, planFile, START, START_HOLDER } from './support/plan-files.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const TTL_MS = 400;
const FLAGS = ['--faults', 'pause-holder', '--every', '200ms', '--clients', '2'];
const WORKLOAD = `async ({ call, pause, stopped }) => {
  while (!stopped()) {
    await call('increment', { key: 'n' });
    await pause(50);
  }
}`;

/** Runs holders against a lock with a TTL, and a counter that may reject stale tokens. */
async function runHolders(mode: string, isFenced: boolean, ...flags: string[]) {
  const state = { token: 0, untilMs: 0, sum: 0 };
  const respond = (f: string | undefined, token: number, sum: number): number[] => {
    if (f === 'write') return isFenced && token < state.token ? [] : [(state.sum = sum)];
    if (f === 'release' && token === state.token) state.untilMs = 0;
    if (f === 'release' || performance.now() < state.untilMs) return [];
    state.untilMs = performance.now() + TTL_MS;
    return [++state.token, state.sum];
  };
  const service = createServer(({ url = '' }, response) => {
    const [, f, token, sum] = url.split('/');
    response.end(JSON.stringify(respond(f, Number(token), Number(sum))));
  });
  await once(service.listen(0, '127.0.0.1'), 'listening');
  const { port } = service.address() as AddressInfo;
  const holder = JSON.stringify(`${START_HOLDER} http://127.0.0.1:${port} ${mode}`);
  const ofNode = `({ port }) => ({
    increment: async () => Number(await (await fetch('http://127.0.0.1:' + port)).text()),
  })`;
  const client = mode === 'program' ? holder : `{ increment: ${holder} }`;
  const processes =
    mode === 'node'
      ? { nodes: '2', start: holder, client: ofNode }
      : { start: JSON.stringify(START), client };
  const plan = planFile({ ...processes, lockTtl: String(TTL_MS), workload: WORKLOAD });
  try {
    return await runJepsenLite('run', plan, ...FLAGS, '--save', directory, ...flags);
  } finally {
    service.close();
  }
}

const TWINS = /increment n by .*: ("?\d+"?)\) and increment n by .*: \1\) contradict each other/;
/** Long enough for a pause on a busy machine, too. */
const TIME = ['--time', '3s'];

describe('pause-holder', { concurrency: 2 }, () => {
  test('[PLAN-15] a node that ignores its token loses an update, which is shown', async () => {
    const report = join(directory, 'holders.html');
    const run = (...time: string[]) => runHolders('node', false, ...time, '--report', report);
    // A busy machine makes only a few calls in the short time.
    const short = await run(...TIME);
    const { code, stdout, stderr } = short.code === 0 ? await run('--time', '15s') : short;
    assert.equal(code, 1, stdout + stderr);
    assert.match(stdout, TWINS);
    assert.match(stdout, /n\d lost the lock counter \(token \d+\); .*n\d got it at /);
    const html = readFileSync(report, 'utf8');
    assert.match(html, /pause-holder: it held the lock counter/);
    assert.ok(new FakePage(html).takeWritten().includes('Locks'));
  });

  test('[PLAN-15] a client program that checks its token loses locks and passes', async () => {
    const { code, stdout, stderr } = await runHolders('program', true, ...TIME, '-w', 'json');
    assert.equal(code, 0, stdout + stderr);
    const { lostLocks, faults } = JSON.parse(stdout) as { lostLocks: number; faults: number };
    assert.ok(lostLocks > 0 && faults > 0, stdout);
  });

  test('[PLAN-15] the command of a call is paused, too', async () => {
    const { code, stdout, stderr } = await runHolders('command', false, '--time', '6s');
    assert.equal(code, 1, stdout + stderr);
    assert.match(stdout, /client-\d lost the lock counter/);
  });

  const store = { start: JSON.stringify(START), client: FETCH };

  test('[PLAN-16] a run in which no holder lost its lock says so, and does not pass', async () => {
    const plan = planFile({ ...store, lockTtl: "'1s'" });
    const { code, stdout } = await runJepsenLite('run', plan, ...FLAGS, '--time', '200ms');
    assert.equal(code, 3);
    assert.match(stdout, /unknown: no holder lost its lock: no node or client program printed /);
  });

  test('[PLAN-16] the fault is rejected without a valid TTL', async () => {
    const missing = await runJepsenLite('run', planFile(store), ...FLAGS);
    assert.equal(missing.code, 2);
    assert.match(missing.stderr, /pause-holder needs the TTL of the locks in the plan: lockTtl/);
    const wrong = await runJepsenLite('run', planFile({ ...store, lockTtl: "'soon'" }));
    assert.equal(wrong.code, 2);
    assert.match(wrong.stderr, /lockTtl.*a duration above 0/);
  });
});

const now = (): number => performance.now();
const holderNamed = (id: string | number): Holder => ({ id, pause: () => true, resume() {} });

test('[PLAN-16] a lock is lost only if its holder goes on well into the next hold', () => {
  let nowMs = 0;
  const holders = new Holders(() => nowMs);
  const [a, b] = [holderNamed('n1'), holderNamed(0)];
  const lines: [number, Holder, string][] = [
    [0, a, '12:00:00 INFO jepsen-lite: acquired l 7'],
    // The release was printed first, but is read later.
    [50, b, 'jepsen-lite: acquired l'],
    [51, a, 'jepsen-lite: released l'],
    [60, a, 'jepsen-lite: acquired other'],
    [70, a, 'jepsen-lite: released unknown'],
    [1_000, a, 'jepsen-lite: acquired l'],
    [1_500, b, 'jepsen-lite: released l'],
    [1_600, b, 'jepsen-lite: acquired other'],
  ];
  for (const [atMs, holder, line] of lines) {
    nowMs = atMs;
    holders.printed(holder, line);
  }
  holders.ended(a);
  const overtaken = { end: 'overtaken', actedUntilMs: 1_500 };
  assert.deepEqual(holders.toRecord(2_000), [
    { lock: 'l', holder: 'n1', token: 7, fromMs: 0, toMs: 51, end: 'released' },
    { lock: 'l', holder: 'client-0', fromMs: 50, toMs: 1_000, ...overtaken },
    { lock: 'other', holder: 'n1', fromMs: 60, toMs: 1_600, end: 'died' },
    { lock: 'l', holder: 'n1', fromMs: 1_000, toMs: 1_600, end: 'died' },
    { lock: 'other', holder: 'client-0', fromMs: 1_600, toMs: 2_000, end: 'held' },
  ]);
});

test('[PLAN-15] a holder that has its lock from the start is paused', async () => {
  const holders = new Holders(now);
  let isPaused = false;
  const leader = { id: 'n1', pause: () => (isPaused = true), resume() {} };
  holders.printed(leader, 'jepsen-lite: acquired leader');
  const dice = new RandomSource(() => 0);
  const parts = { holders, dice, ttlMs: 100, everyMs: 10, now, isOver: () => isPaused };
  await new HolderPauses(parts).run(10_000);
  assert.ok(isPaused);
});

test('[PLAN-8] the wait for a paused holder does not count as time without service', () => {
  const run = { phases: [{ name: 'safety', fromMs: 0, toMs: 10_000 }], history: [] } as const;
  const hold = { lock: 'l', holder: 'n1', fromMs: 500, toMs: 8_500 };
  assert.equal(servedShare({ ...run, holds: [{ ...hold, end: 'overtaken' }] }), 0.8);
  assert.equal(servedShare({ ...run, holds: [{ ...hold, end: 'released' }] }), 0);
});
