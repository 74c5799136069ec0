/** Nodes on threads of their own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { connect, Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { counter } from './support/counter.ts';
import { nodeWorker } from './support/thread-parts.ts';
import type { Report } from './support/thread-program.ts';
import { withInit } from './support/init.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string) => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');
const tlsOf = (name: string) => ({ ca: pem('ca'), cert: pem(name), key: pem(name) });
const alone = { id: 'a', listen: '127.0.0.1:0' };

async function start(t: TestContext, options: object, lines: string[] = []): Promise<HoldfastNode> {
  const thread = nodeWorker(options);
  const node = await Holdfast.start({ thread, log: (_level, line) => lines.push(line) });
  t.after(() => node.stop({ handOver: 0 }));
  return node;
}

const rejects = (thread: unknown, message: RegExp, more = {}) =>
  assert.rejects(Holdfast.start({ thread: thread as Worker, ...more }), { message });

const cases = new Map<string, (t: TestContext) => Promise<void>>();

cases.set('[REPLICA-34] the registry keeps all rights when access is closed', async (t) => {
  const [a, b, ...discover] = await freeAddresses(4);
  const peers = { a, b };
  const fixed = (id: string) => ({
    id,
    peers,
    tls: { ...tlsOf(id), peerCertificates: 'any' },
    insecure: true,
  });
  const replica = (listen: string) => ({ discover, voters: 1, listen, tls: tlsOf('a') });
  const clusters = [['a', 'b'].map(fixed), discover.map(replica)];
  const check = async (all: readonly object[]): Promise<void> => {
    const nodes = await Promise.all(all.map((options) => start(t, options)));
    const [{ registry, address }] = nodes as [HoldfastNode];
    await registry.access.addUser('ops', { roles: ['root'], password: 'o' });
    await registry.access.enableAuth();
    for (const node of nodes) {
      const own = tlsOf(node.id in peers ? node.id : 'a');
      const unfit = { ...own, key: pem('web') };
      assert.throws(() => node.renewCertificates(unfit), { code: 'invalid-argument' });
      node.renewCertificates({ cert: own.cert, key: own.key });
      assert.ok(node.certificateExpiresAt! > Date.now());
      await node.registry.put('k', node.id);
      assert.equal((await node.verify()).diverged, false);
    }
    await using guest = await connect({ endpoints: [address], tls: tlsOf('web') });
    await assert.rejects(guest.registry.get('k'), { code: 'not-logged-in' });
    await Promise.all(nodes.map((node) => node.registry.close()));
  };
  await withInit(Promise.all(clusters.map(check)), discover, { tls: tlsOf('a') });
});

cases.set('[JOB-19] a replica in memory warns that jobs may be lost', async (t) => {
  const discover = await freeAddresses(1);
  const options = { discover, listen: discover[0], voters: 1 };
  const warnings: string[] = [];
  const node = await withInit(start(t, options, warnings), discover);
  await node.jobs.queue('mails').add(1);
  await until('a warning', () => warnings.some((text) => text.includes('jobs of mails')));
});

cases.set('[REPLICA-32] a node on its own thread has the calls of any other', async () => {
  const lines: string[] = [];
  const thread = nodeWorker(alone);
  const exited = once(thread, 'exit');
  await using node = await Holdfast.start({ thread, log: (_level, line) => lines.push(line) });
  assert.equal(await node.waitForLeader(), 'a');
  const { value: leadership } = await node.leaderships().next();
  const { modRevision: revision } = await node.registry.put('key', 'value');
  for await (const event of node.registry.watch({ key: 'key', from: revision })) {
    assert.equal(event.revision, revision);
    break;
  }
  assert.deepEqual([node.status().role, node.status().term], ['leader', leadership.term]);
  assert.deepEqual(
    node.members().map(({ address }) => address),
    [node.address],
  );
  assert.ok(node.metrics().some(({ name }) => name === 'holdfast_healthy'));
  assert.ok((await node.saveSnapshot()) > 0);
  let bytes = 0;
  for await (const chunk of node.backup()) bytes += chunk.length;
  assert.ok(bytes > 0);
  await assert.rejects(node.removeMember('a'), { code: 'membership-refused' });
  assert.throws(() => (node.logLevel = 'loud' as 'warn'), { code: 'invalid-argument' });
  node.logLevel = 'warn';
  node.log('info', 'left out');
  node.log('warn', 'written');
  await until('the line', () => lines.includes('written'));
  assert.ok(!lines.includes('left out'));

  const { commitIndex } = node.status();
  thread.cause('block');
  await sleep(200);
  assert.ok(node.status().commitIndex >= commitIndex, 'a busy thread leaves the last status');
  await node.registry.put('key', 'later');
  await until('a new status', () => node.status().commitIndex > commitIndex);

  await node.stop();
  assert.deepEqual([await node.stopped, node.status().role], [undefined, 'stopped']);
  assert.equal(leadership.signal.aborted, true);
  assert.deepEqual(await exited, [0]);
});

cases.set("[REPLICA-33] effects run on the program's thread, with all their options", async (t) => {
  const node = await start(t, alone);
  const machine = node.machine(counter);
  const failure = new RangeError('the first effect fails');
  const errors: unknown[] = [];
  const delays: number[] = [];
  const done: number[] = [];
  const handling = machine.effects(
    async (count, { attempt, signal }) => {
      if (count === 1) throw failure;
      if (count === 2 && attempt === 1) throw await once(signal, 'abort');
      if (count === 3) {
        done.push(0);
        await sleep(100);
        await node.registry.put('stopping', 'the registry is still open');
      }
      done.push(count);
    },
    {
      attempts: 2,
      timeout: '1s',
      retryDelay: (attempts) => delays.push(attempts),
      onError: (error) => errors.push(error),
    },
  );
  await assert.rejects(
    machine.effects(() => {}),
    /already has an effect handler/,
  );
  await machine.propose(null);
  await machine.propose(null);
  await until('no effects', async () => (await machine.pendingEffects()).length === 0);
  const errorsOfLetters: string[] = [];
  for await (const { error } of machine.deadLetters()) errorsOfLetters.push(error);
  assert.deepEqual(errorsOfLetters, [failure.message]);
  const shown = errors.map((error) => error === failure || (error as { code: string }).code);
  assert.deepEqual([shown, delays, done], [[true, true, 'timeout'], [1, 1], [2]]);
  await machine.propose(null);
  await until('the third handler', () => done.length === 2);
  await node.stop();
  assert.deepEqual(done, [2, 0, 3]);
  await handling;
});

cases.set(
  '[REPLICA-35] the program outlives a Worker that dies, and can start another',
  async (t) => {
    const path = mkdtempSync(join(tmpdir(), 'holdfast-'));
    t.after(() => rmSync(path, { recursive: true }));
    const [listen] = await freeAddresses(1);
    const faults = [
      ['throw', /a planted fault/],
      ['fill', /ran out of memory.*resourceLimits/],
    ] as const;
    for (const [i, [fault, reason]] of faults.entries()) {
      const thread = nodeWorker({ id: 'a', listen, path }, { maxOldGenerationSizeMb: 96 });
      const lines: string[] = [];
      await using node = await Holdfast.start({ thread, log: (_level, line) => lines.push(line) });
      const signals: AbortSignal[] = [];
      const handling = node.machine(counter).effects((_count, { signal }) => {
        signals.push(signal);
        return once(signal, 'abort');
      });
      assert.equal((await node.machine(counter).propose(null)).result, i + 1);
      const { value: leadership } = await node.leaderships().next();
      await until('the handlers', () => signals.length === i + 1);
      thread.cause(fault);
      assert.match((await node.stopped)?.message ?? '', reason);
      assert.match(lines.at(-1)!, reason);
      assert.deepEqual([node.status().role, leadership.signal.aborted], ['stopped', true]);
      await assert.rejects(node.registry.get('key'));
      await handling;
    }
  },
);

cases.set('[REPLICA-36] a mistake on either thread rejects the start', async () => {
  await rejects('node.js', /a new Worker is expected/);
  await rejects({}, /store cannot be used with thread.*serveThread/, {
    store: new MemoryLogStore(),
  });
  await rejects(new Worker('', { eval: true }), /must call Holdfast.serveThread/);
  await rejects(new Worker('throw new Error("no module")', { eval: true }), /no module/);
  const misspelt = nodeWorker({ ...alone, pears: {} });
  await Promise.all([
    rejects(misspelt, /pears/),
    rejects(misspelt, /new Worker/),
    once(misspelt, 'exit'),
  ]);
  const [a, b] = await freeAddresses(2);
  const waiting = [
    nodeWorker({ id: 'a', peers: { a, b } }),
    new Worker('setInterval(() => {}, 1000)', { eval: true }),
  ];
  const signal = AbortSignal.timeout(2_000);
  const aborted = (one: Worker) => [
    rejects(one, /aborted/, { signal, log() {} }),
    once(one, 'exit'),
  ];
  await Promise.all(waiting.flatMap(aborted));
  assert.throws(() => Holdfast.serveThread({ ...alone, store: new MemoryLogStore() }), /Worker/);
});

// The first case mostly waits, so the others run beside it.
describe('a node in a Worker', { concurrency: 2 }, () => {
  for (const [name, run] of cases) test(name, run);
});

test('[REPLICA-37] [REPLICA-38] stalls cost no election, and no lock of others', async (t) => {
  const discover = await freeAddresses(3);
  const programs = discover.map((listen) => {
    const workerData = { discover, listen };
    return new Worker(new URL('support/thread-program.js', import.meta.url), { workerData });
  });
  t.after(async () => {
    for (const program of programs) program.postMessage(null, []);
    await Promise.all(programs.map((program) => once(program, 'exit')));
  });
  await withInit(Promise.all(programs.map((program) => once(program, 'message'))), discover);
  const ask = async (i: number, blockMs = 0): Promise<Report> => {
    programs[i]!.postMessage(blockMs, []);
    return (await once(programs[i]!, 'message'))[0];
  };
  const all = [0, 1, 2];
  const before = await Promise.all(all.map((i) => ask(i)));
  const leader = before.findIndex(({ leads }) => leads);
  const followers = all.filter((i) => i !== leader);
  await using client = await connect({ endpoints: discover });
  const outside = await client.registry.acquire('outside', { ttl: '2s' });
  for (const blocked of [[leader], followers, all]) {
    const [stalled] = await Promise.all([
      Promise.all(blocked.map((i) => ask(i, 3_000))),
      client.machine(counter).propose(null),
    ]);
    for (const { loss } of stalled) assert.match(loss ?? '', /event loop .* was blocked/);
    for (const { term, loss } of await Promise.all(all.map((i) => ask(i)))) {
      assert.deepEqual([term, loss], [before[leader]!.term, undefined]);
    }
  }
  assert.equal(outside.signal.aborted, false);
  const { believesToLead, handled } = await ask(leader);
  assert.deepEqual([believesToLead, handled], [true, [1, 2, 3]]);

  const hung = ask(leader, 8_000);
  await sleep(500);
  await client.machine(counter).propose(null);
  assert.equal((await hung).believesToLead, false);
  const after = await Promise.all(all.map((i) => ask(i)));
  assert.deepEqual(after[leader]!.handled, [1, 2, 3]);
  assert.deepEqual(
    followers.flatMap((i) => after[i]!.handled),
    [4],
  );
});
