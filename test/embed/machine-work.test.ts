/** Effects that fail or hang, dead letters, schedules and callers, as a program sees them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  testService,
  type StateMap,
  type HoldfastNode,
} from '../../src/index.ts';
import { formatMetrics } from '../../src/metrics/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

type Command = { type: 'send'; to: string[] } | { type: 'plan' | 'tick' | 'who' | 'mix' | 'bad' };

const jobs = defineStateMachine({
  name: 'jobs',
  effect: ofType<string>(),
  event: ofType<number>(),
  internal: ({ type }: Command) => type === 'tick',
  state: (): { ticks: number; seen?: StateMap<string, number> } => ({ ticks: 0 }),
  apply(state, command: Command, { effect, emit, schedule, after, caller, date }) {
    state.seen?.set('an optional map keeps its type', 1);
    if (command.type === 'send') for (const to of command.to) effect(to);
    if (command.type === 'tick') state.ticks += 1;
    if (command.type === 'bad') throw new Error('as it was told');
    if (command.type === 'mix') ['b', 'a', 'b', 'c', 'a'].forEach((topic, i) => emit(topic, i));
    if (command.type === 'plan') {
      schedule('ticks', '* * * * * *', { type: 'tick' });
      after('1h', { type: 'tick' });
      after(0, { type: 'bad' });
    }
    return { caller, date };
  },
  query: ({ ticks }) => ticks,
});
const QUIET = { onError: () => undefined };

function startNode(): Promise<HoldfastNode> {
  const options = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS, log: () => undefined };
  return Holdfast.start({ ...options, store: new MemoryLogStore(), machines: { jobs } });
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

test('[SM-207] new effects and retries take turns', async () => {
  await using node = await startNode();
  const calls: string[] = [];
  const handler = async (to: string): Promise<void> => {
    calls.push(to);
    await sleep(2);
    if (to === 'dead') throw new Error('no response');
  };
  void node.machine(jobs).effects(handler, { ...QUIET, concurrency: 1, retryDelay: 0 });
  await node.machine(jobs).propose({ type: 'send', to: [...Array(10).fill('dead'), 'first'] });
  await until('the healthy effect', () => calls.includes('first'));
  assert.ok(calls.indexOf('first') <= 21, calls.join());
  await node.machine(jobs).propose({ type: 'send', to: ['second'] });
  const before = calls.length;
  await until('the next one', () => calls.includes('second'));
  assert.ok(calls.indexOf('second') <= before + 2, calls.join());
});

test('[SM-207] a backlog of effects leaves the thread to other work', async () => {
  await using node = await startNode();
  await node.machine(jobs).propose({ type: 'send', to: Array(2000).fill('x') });
  let [calls, inFirstTurn] = [0, 0];
  void node.machine(jobs).effects(() => {
    if (calls++ === 0) setImmediate(() => (inFirstTurn = calls));
  });
  await until('all effects', () => calls === 2000 && inFirstTurn > 0);
  assert.ok(inFirstTurn <= 512, `${inFirstTurn} calls in one turn`);
});

test('[SM-206] [SM-207] a hung handler times out, and its dead letter is retried', async () => {
  await using node = await startNode();
  const machine = node.machine(jobs);
  const signals: AbortSignal[] = [];
  const done: string[] = [];
  let isRepaired = false;
  const options = { ...QUIET, concurrency: 1, timeout: 20, attempts: 3, retryDelay: 1 };
  void machine.effects((to, { signal, id, attempt }) => {
    if (to !== 'hangs' || isRepaired) return void done.push(`${to} ${id} ${attempt}`);
    signals.push(signal);
    return new Promise(() => undefined);
  }, options);
  const { index } = await machine.propose({ type: 'send', to: ['hangs', 'Ann'] });
  await until('the dead letter', async () => (await all(machine.deadLetters())).length === 1);
  const { failedAt, ...letter } = (await all(machine.deadLetters()))[0]!;
  const error = `the handler of effect ${index}/0 did not end within 20 ms`;
  assert.deepEqual(letter, {
    type: 'effect',
    id: `${index}/0`,
    effect: 'hangs',
    attempts: 3,
    error,
  });
  assert.ok(Math.abs(failedAt - Date.now()) < 60_000);
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true, true, true],
  );
  assert.match(formatMetrics(node.metrics()), /holdfast_machine_dead_letters\{machine="jobs"\} 1/);
  isRepaired = true;
  assert.equal(await machine.retry(`${index}/0`), 1);
  await until('the retry', async () => (await machine.pendingEffects()).length === 0);
  assert.deepEqual(done, [`Ann ${index}/1 1`, `hangs ${index}/0 1`]);
});

test('[SM-207] by default a hung handler gives way after 15 minutes, and is retried', async () => {
  await using service = testService({ machines: { jobs }, patience: '20ms' });
  const machine = service.machine(jobs);
  const calls: { readonly name: string; readonly signal: AbortSignal }[] = [];
  const handler = (to: string, { attempt, signal }: { attempt: number; signal: AbortSignal }) =>
    calls.push({ name: `${to} ${attempt}`, signal }) === 1
      ? new Promise(() => undefined)
      : undefined;
  void machine.effects(handler, { ...QUIET, concurrency: 1 });
  await machine.propose({ type: 'send', to: ['hangs', 'Ann'] });
  await service.advance('899s');
  assert.deepEqual([calls.length, calls[0]!.signal.aborted], [1, false]);
  await service.advance('2s');
  assert.equal(calls[0]!.signal.reason.code, 'timeout');
  assert.deepEqual(
    calls.map(({ name }) => name),
    ['hangs 1', 'Ann 1', 'hangs 2'],
  );
});

test('[SM-207] a timeout or pause of a month does not end at once', async () => {
  await using node = await startNode();
  const signals: AbortSignal[] = [];
  const handler = async (_: string, { signal }: { signal: AbortSignal }): Promise<never> => {
    signals.push(signal);
    await sleep(20);
    throw new Error('no route');
  };
  const machine = node.machine(jobs);
  void machine.effects(handler, { ...QUIET, timeout: '30d', retryDelay: '30d' });
  await machine.propose({ type: 'send', to: ['Ann'] });
  await until('the failure', async () => (await machine.pendingEffects())[0]?.error === 'no route');
  await sleep(20);
  assert.deepEqual([signals.length, signals[0]!.aborted], [1, false]);
});

test('[SM-206] failed effects that fill the memory are logged and can be discarded', async () => {
  const lines: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: { ...SETTINGS, maxStateBytes: 2_000_000 },
    machines: { jobs },
    log: (_, line) => lines.push(line),
  });
  const machine = node.machine(jobs);
  const send = (): Promise<unknown> => machine.propose({ type: 'send', to: Array(100).fill('x') });
  await assert.rejects(
    async () => {
      for (let i = 0; i < 1000; i++) await send();
    },
    { code: 'state-full' },
  );
  void machine.effects(() => Promise.reject(new Error('no route')), { ...QUIET, attempts: 1 });
  await until('the warning', () =>
    lines.some((line) => /stay pending.*state is at its memory limit/.test(line)),
  );
  const ids = (await all(machine.deadLetters())).map(({ id }) => id);
  assert.ok((await machine.discard(ids)) >= 100);
});

const retryDelay = (failed: number): number => (failed === 2 ? 60_000 : 1);

test('[SM-206] the next leader goes on counting the attempts of an effect', async () => {
  const settings = { ...SETTINGS, electionTimeoutMs: 400 };
  await using cluster = await startCluster(() => ({ machines: { jobs }, settings }));
  const first = await cluster.leader();
  const attempts: number[] = [];
  for (const node of cluster.nodes) {
    const fail = (_: string, { attempt }: { attempt: number }): never => {
      attempts.push(attempt);
      throw new Error('no route');
    };
    void node.machine(jobs).effects(fail, { ...QUIET, attempts: 4, retryDelay });
  }
  const machine = cluster.nodes.find((node) => node !== first)!.machine(jobs);
  await machine.propose({ type: 'send', to: ['Ann'] });
  await until('two attempts', async () => (await machine.pendingEffects())[0]?.attempts === 2);
  await first.stop();
  await until('the dead letter', async () => (await all(machine.deadLetters())).length === 1);
  assert.deepEqual(attempts, [1, 2, 3, 4]);
});

test('[SM-202] [SM-204] a client lists timers, schedules and dead letters', async () => {
  await using node = await startNode();
  await using client = await connect({ endpoints: [node.address] });
  const machine = client.machine(jobs);
  const { result } = await machine.propose({ type: 'plan' });
  assert.ok(Math.abs(result.date - Date.now()) < 60_000, 'the first command has the date');
  await until('a run', async () => (await machine.query()) > 0);
  const [schedule, timer] = await all(machine.timers());
  assert.deepEqual([schedule!.schedule, schedule!.cron], ['ticks', '* * * * * *']);
  assert.deepEqual(timer!.command, { type: 'tick' });
  assert.ok(Math.abs(timer!.next! - result.date - 3_600_000) < 60_000);
  const [letter] = await all(machine.deadLetters());
  assert.deepEqual([letter!.type, letter!.error], ['timer', '"jobs" threw: as it was told']);
  assert.equal(await machine.discard([letter!.id]), 1);
});

test('[SM-208] apply knows the user, and only timers give internal commands', async () => {
  await using node = await startNode();
  const callerFor = async (login: object): Promise<unknown> => {
    await using client = await connect({ endpoints: [node.address], ...login });
    await assert.rejects(client.machine(jobs).propose({ type: 'tick' }), { code: 'denied' });
    const txn = client.registry.txn().then(await client.machine(jobs).op({ type: 'tick' }));
    await assert.rejects(txn.commit(), { code: 'denied' });
    return (await client.machine(jobs).propose({ type: 'who' })).result.caller;
  };
  assert.deepEqual(await callerFor({}), { type: 'client' });
  await node.registry.access.addUser('jürgen', { roles: ['root'], password: 'a long password' });
  const login = { user: 'jürgen', password: 'a long password' };
  assert.deepEqual(await callerFor(login), { type: 'client', user: 'jürgen' });
  const { result } = await node.machine(jobs).propose({ type: 'who' });
  assert.deepEqual(result.caller, { type: 'node' });
});

test('[SM-209] the events of one command arrive in the order of their emission', async () => {
  await using node = await startNode();
  const machine = node.machine(jobs);
  const { revision } = await machine.propose({ type: 'mix' });
  const seen = async (topic?: string): Promise<string> => {
    let text = '';
    for await (const one of machine.watch({ from: revision, ...(topic && { topic }) })) {
      text += `${one.topic}${one.event}`;
      if (one.last) break;
    }
    return text;
  };
  assert.deepEqual([await seen(), await seen('a')], ['b0a1b2c3a4', 'a1a4']);
});

test('[SM-212] a missing await before op is named', async () => {
  await using node = await startNode();
  const operation = node.machine(jobs).op({ type: 'who' }) as never;
  assert.throws(() => node.registry.txn().then(operation), /await machine\.op/);
  assert.throws(() => node.registry.txn().else(operation), /await machine\.op/);
});

test('[SM-212] without the option log, warnings go to standard error', async (t) => {
  const printed = t.mock.method(console, 'error', () => undefined);
  const options = { id: 'solo', listen: '127.0.0.1:0', machines: { jobs } };
  await using node = await Holdfast.start({ ...options, store: new MemoryLogStore() });
  await node.machine(jobs).propose({ type: 'plan' });
  const lines = (): string[] => printed.mock.calls.map((call) => String(call.arguments[1]));
  await until('the warning', () => lines().some((line) => /node solo: .*dead letter/.test(line)));
  assert.ok(!lines().some((line) => line.includes('info')));
});
