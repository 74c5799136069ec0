/** The commands that inspect a state machine and call it, without its definition. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { machineNote } from '../../src/cli/machines/machine-notes.ts';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import {
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  SortedMap,
  StateMap,
  type HoldfastNode,
  type RegistryNodeOptions,
} from '../../src/index.ts';
import { startCluster } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { runCli, type CliResult } from './run-cli.ts';

const job = z.object({
  type: z.enum(['add', 'plan', 'send', 'fail', 'internal']),
  count: z.number().default(1),
});
type Job = z.output<typeof job>;

/** Its commands are not JSON in the log. */
const jobs = defineStateMachine({
  name: 'jobs',
  command: job,
  codec: {
    encode: ({ type, count }: Job) => Buffer.from(`${type}*${count}`),
    decode(bytes): Job {
      const [type, count] = Buffer.from(bytes).toString().split('*');
      return { type: type as Job['type'], count: Number(count) };
    },
  },
  effect: ofType<string>(),
  event: ofType<number>(),
  internal: ({ type }) => type === 'internal',
  state: () => ({
    total: 0,
    all: new StateMap<string, number>(),
    due: new SortedMap<[number, string], true>(),
  }),
  apply(state, { type, count }, { after, at, schedule, effect, emit }) {
    if (type === 'fail') throw new Error('no luck\n\u001b[2J');
    for (let i = 0; i < count; i++) {
      if (type === 'add') state.all.set(`job ${state.total++}`, i);
      if (type === 'send') effect(`mail ${i}`);
      if (type === 'plan') after(0, { type: 'fail', count: i });
    }
    if (type === 'plan') {
      after('1h', { type: 'add', count: 1 });
      at(Date.UTC(2100, 0), { type: 'add', count: 2 });
      schedule('nightly', { cron: '0 2 1 1 *' }, { type: 'add', count: 3 });
    }
    state.due.set([count, type], true);
    emit(state.total);
    return state.total;
  },
  query: ({ all }, key?: string) => (key === undefined ? all.size : all.get(key)),
});

async function startNode(
  machines: NonNullable<RegistryNodeOptions['machines']>,
): Promise<HoldfastNode> {
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() };
  const node = await Holdfast.start({ ...options, machines, log: () => undefined });
  await until('the level is the newest', () => node.status().level?.level === NEWEST_LEVEL);
  return node;
}

function commandsOf({ address }: HoldfastNode, ...more: string[]) {
  const run = (...args: string[]): Promise<CliResult> =>
    runCli(['machine', ...args, '--endpoints', address, ...more]);
  const printed = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(...args);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const list = async (...args: string[]): Promise<Record<string, unknown>[]> =>
    JSON.parse(await printed(...args, '-w', 'json'));
  return { run, printed, list };
}

test('[SM-220] `machine show` prints the properties, and a map of many pages', async () => {
  await using node = await startNode({ jobs });
  await node.machine(jobs).propose({ type: 'add', count: 1200 });
  const { run, printed, list } = commandsOf(node);
  assert.match(
    await printed('show', 'jobs'),
    /^total\tvalue\t1200\nall\tStateMap\tentries=1200 bytes=\d+\ndue\tSortedMap\tentries=1 /,
  );
  const all = Array.from({ length: 1200 }, (_, i) => ({ key: `job ${i}`, value: i }));
  assert.deepEqual(await list('show', 'jobs', 'all'), all);
  assert.equal(await printed('show', 'jobs', 'all', '--limit', '2'), '"job 0"\t0\n"job 1"\t1\n');
  assert.match(await printed('show', 'jobs', 'due', '-w', 'table'), /^\[1200,"add"\] +true$/m);
  assert.equal(await printed('show', 'jobs', 'total'), '1200\n');
  assert.match((await run('show', 'jobs', 'constructor')).stderr, /It has: total, all, due$/m);
  for (const command of ['show', 'timers', 'effects', 'dead-letters']) {
    assert.match((await run(command, 'jbos')).stderr, /no-such-machine/, command);
  }
});

test('[SM-221] `machine propose` goes through schema, codec, `needs` and `internal`', async () => {
  const late = defineStateMachine({
    name: 'late',
    command: z.string().refine(() => Promise.resolve(true)),
    state: () => ({}),
    apply: () => 0,
  });
  await using node = await startNode({ jobs, late });
  const { run, printed } = commandsOf(node);
  const added = JSON.parse(await printed('propose', 'jobs', '{"type":"add"}', '-w', 'json'));
  assert.equal(added.result, 1);
  const wrong = await run('propose', 'jobs', '{"type":"add","count":"2"}');
  assert.match(wrong.stderr, /invalid-value: the command: .*count/);
  assert.match((await run('propose', 'jobs', '{"type":"internal"}')).stderr, /denied: .* internal/);
  assert.match((await run('propose', 'late', '"x"')).stderr, /schema is asynchronous/);
  for (const text of ['add', '1e999', '']) {
    const { code, stderr } = await run('propose', 'jobs', text);
    assert.deepEqual([code, /the command is not valid JSON/.test(stderr)], [2, true], text);
  }
  assert.equal(await printed('query', 'jobs'), '1\n');
  assert.equal(await printed('query', 'jobs', '"job 0"'), '0\n');
  assert.equal(await printed('query', 'jobs', '"job 9"'), 'null\n');
  const events = await printed('watch', 'jobs', '--from', `${added.revision}`, '--count', '1');
  assert.equal(events, `${added.revision}\t-\t1\n`);
});

test('[SM-222] timers, effects and dead letters are listed, retried and discarded', async () => {
  await using node = await startNode({ jobs });
  const { run, printed, list } = commandsOf(node);
  const machine = node.machine(jobs);
  await machine.propose({ type: 'send', count: 2 });
  assert.match(await printed('effects', 'jobs'), /^\d+\/0\t20\S+Z\t"mail 0"\t0\t-\n\d+\/1\t/);
  let isBroken = true;
  const sent: string[] = [];
  const send = (mail: string): void => {
    if (isBroken) throw new Error('no route');
    sent.push(mail);
  };
  void machine.effects(send, { attempts: 1, onError: () => undefined });
  await machine.propose({ type: 'plan', count: 510 });
  await until('all have failed', async () => /dead-letters=512/.test(await printed('list')));
  const timers = (await list('timers', 'jobs')).map(({ command }) => JSON.stringify(command));
  assert.deepEqual(
    timers.toSorted(),
    [1, 2, 3].map((count) => `{"type":"add","count":${count}}`),
  );
  assert.match(await printed('timers', 'jobs', '-w', 'table'), /Z +0 2 1 1 \* UTC +\{"type"/);
  const letters = await list('dead-letters', 'jobs');
  assert.equal(new Set(letters.map(({ id }) => id)).size, 512);
  const lines = await printed('dead-letters', 'jobs');
  assert.match(lines, /\teffect\t\S+\t"mail 0"\t1\tno route\n/);
  assert.match(lines, /\ttimer\t\S+\t\{"type":"fail","count":509\}\t\d\t.*no luck/);
  assert.deepEqual([lines.split('\n').length, lines.includes('\u001b')], [513, false]);
  const status = await runCli(['status', '-w', 'table', '--endpoints', node.address]);
  assert.match(status.stdout, /machine jobs: dead letters \(512\)/);

  isBroken = false;
  const [first = '', second = ''] = letters
    .filter(({ type }) => type === 'effect')
    .map(({ id }) => String(id));
  assert.equal(await printed('retry', 'jobs', first, first), '1 retried\n');
  const partly = await run('discard', 'jobs', second, 'unknown');
  assert.deepEqual([partly.stdout, partly.code], ['1 discarded\n', 1]);
  await until('it is sent', () => sent.length > 0);
  assert.deepEqual(sent, ['mail 0']);
  assert.equal((await run('discard', 'jobs')).code, 2);
  assert.equal((await run('discard', 'jobs', first, '--all')).code, 2);
  assert.equal(await printed('retry', 'jobs', '--all'), '510 retried\n');
  await until('they fail again', async () => /dead-letters=510/.test(await printed('list')));
  assert.equal(
    await printed('discard', 'jobs', '--all', '-w', 'json'),
    '{"machine":"jobs","discarded":510}\n',
  );
  assert.deepEqual(await list('dead-letters', 'jobs'), []);
});

test('[SM-223] the state takes `operate` beside the permission to read a machine', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-inspection-'));
  t.after(() => rmSync(directory, { recursive: true }));
  await using node = await startNode({ jobs });
  const { access } = node.registry;
  const users = {
    reader: ['read'],
    writer: ['write'],
    operator: ['operate'],
    both: ['read', 'operate'],
  };
  for (const role of ['read', 'write', 'operate'] as const) {
    await access.addRole(role);
    await access.grant(
      role,
      role === 'operate' ? role : { to: role, kind: 'machines', key: 'jobs' },
    );
  }
  await access.addUser('admin', { roles: ['root'], password: 'a' });
  for (const [user, roles] of Object.entries(users)) {
    await access.addUser(user, { roles });
    writeFileSync(join(directory, user), (await access.createToken(user)).token);
  }
  await access.enableAuth();
  const commands = [
    ['show'],
    ['show', 'all'],
    ['query'],
    ['timers'],
    ['effects'],
    ['dead-letters'],
    ['propose', '{"type":"add"}'],
    ['discard', '1/0'],
    ['accept'],
  ];
  const allowed: Record<string, string> = {};
  for (const user of Object.keys(users)) {
    const { run } = commandsOf(node, '--user-token-file', join(directory, user));
    const names: string[] = [];
    for (const [name = '', ...rest] of commands) {
      if (!(await run(name, 'jobs', ...rest)).stderr.includes('denied')) names.push(name);
    }
    allowed[user] = names.join(' ');
  }
  assert.deepEqual(allowed, {
    reader: 'query timers effects dead-letters',
    writer: 'propose discard',
    operator: '',
    both: 'show show query timers effects dead-letters',
  });
});

function withoutSnapshots() {
  const store = new MemoryLogStore();
  const save = store.saveSnapshot.bind(store);
  store.saveSnapshot = (meta, chunks) =>
    meta.index > 1 ? Promise.reject(new Error('no space')) : save(meta, chunks);
  return store;
}

/** Each node has other rules. */
const ownOf = (id: string) =>
  defineStateMachine({
    name: 'own',
    state: () => ({ by: '' }),
    apply: (state, _command: 0) => void (state.by = id),
    query: ({ by }) => by,
  });

test('[SM-224] a diverged machine is named, shows its state, and can be accepted', async () => {
  await using cluster = await startCluster((id) => ({
    machines: { own: ownOf(id) },
    // Without a snapshot of the leader, the follower cannot repair itself during the test.
    store: withoutSnapshots(),
    log: () => undefined,
  }));
  const leader = await cluster.leader();
  await until('the level is the newest', () => leader.status().level?.level === NEWEST_LEVEL);
  const node = cluster.nodes.find((one) => one !== leader)!;
  await commandsOf(leader).printed('propose', 'own', '0');
  const { run, printed } = commandsOf(node);
  await until('it is noticed', async () => (await printed('list')).includes(`diverged=${node.id}`));
  const status = await runCli(['status', '-w', 'json', '--endpoints', node.address]);
  assert.match(status.stdout, /machine own: not served, because it diverged at log index \d+/);
  const local = ['--consistency', 'local'];
  assert.match((await run('query', 'own', ...local)).stderr, /wrong-version/);
  assert.equal(await printed('show', 'own', 'by', ...local), `"${node.id}"\n`);
  assert.equal(await printed('dead-letters', 'own', ...local), '');
  assert.equal(await printed('accept', 'own'), 'OK\n');
  assert.equal(await printed('reset-date'), 'OK\n');
  await until('it is served', async () => (await run('query', 'own', ...local)).code === 0);
});

test('[SM-224] `status` names an effect that has waited for a quarter of an hour', () => {
  const machine = { name: 'jobs', version: 1, newest: 1, waitsFor: '', bytes: 0, timers: 0 };
  const noteAfter = (minutes: number): string =>
    machineNote({ ...machine, effects: 1, lacksHandler: false, oldestEffectMs: minutes * 60_000 });
  assert.deepEqual([14, 17].map(noteAfter), [
    '',
    'machine jobs: a side effect has waited for 17m to be carried out: ' +
      'see `holdfast machine effects jobs`',
  ]);
});
