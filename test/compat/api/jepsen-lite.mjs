/** The fault-injection kit: machines and stores under faults, histories judged. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import {
  checkers,
  linearizability,
  parseHistory,
  readHistory,
  runReal,
  shapeFault,
  simulate,
  testLogStoreUnderFaults,
} from 'holdfast/jepsen-lite';
import { check, deepEqual, equal, finish, has, match, ok, refused, scratch } from '../checks.mjs';

const directory = scratch();
const line = (process, f, call, end, rest) =>
  JSON.stringify({ process, f, key: 'k', call, return: end, type: 'ok', output: null, ...rest });
const encode = (value) => Buffer.from(JSON.stringify(value));
const decode = (bytes) => JSON.parse(Buffer.from(bytes).toString());
class Counter {
  sum = 0;
  apply(command) {
    this.sum += decode(command).by;
    return encode(this.sum);
  }
  query() {
    return encode(this.sum);
  }
  async *snapshot() {
    yield encode(this.sum);
  }
  async restore(chunks) {
    const parts = [];
    for await (const chunk of chunks) parts.push(chunk);
    this.sum = decode(Buffer.concat(parts));
  }
}
const seen = { notes: 0, finished: 0, clients: new Set() };
async function workload({ client, random, invoke, note, propose, query, pause, stopped }) {
  seen.clients.add(client);
  while (!stopped()) {
    const value = 1 + Math.floor(random() * 3);
    await invoke(
      'add',
      { value },
      () => propose(encode({ by: value })),
      (answer) => ({ output: decode(answer) }),
    );
    await invoke(
      'get',
      {},
      () => query(encode(''), 'linearizable'),
      (answer) => ({ output: decode(answer) }),
    );
    if (typeof note === 'function') seen.notes++;
    await pause(100);
  }
}

await check('a sound machine passes, judged by a model of its own', async () => {
  const model = {
    name: 'counter',
    initial: 0,
    takes: 'an answered read',
    part: () => '',
    step(state, { f, type, value, output }) {
      const next = f === 'add' ? state + value : state;
      return type === 'ok' && output !== next ? undefined : next;
    },
    textOf: String,
    kindOf: ({ f, value }) => `${f} ${value}`,
    tells: ({ type }) => type === 'ok',
    readsOnly: ({ f }) => f === 'get',
  };
  const report = join(directory, 'run.html');
  const result = await simulate({
    stateMachine: () => new Counter(),
    workload,
    check: linearizability(model, 'sums add up'),
    finish: async ({ query }) => void (await query(encode('')), seen.finished++),
    seeds: '1..3',
    time: '3s',
    nodes: 3,
    clients: 2,
    shrink: 0,
    save: directory,
    report,
  });
  deepEqual([result.passed, result.runs, result.failure], [true, 3, undefined]);
  match(result.summary, /3 passed/);
  ok(existsSync(report));
  deepEqual([seen.clients.size, seen.finished > 0, seen.notes > 0], [2, true, true]);
});

await check('a complaint is a failure, saved as a file that runs again', async () => {
  const options = {
    stateMachine: () => new Counter(),
    workload,
    check: (history) => {
      const found = history.filter(
        ({ f, type, output }) => f === 'add' && type === 'ok' && output > 1,
      );
      return found.length > 0
        ? {
            message: 'more than one',
            operations: found.slice(0, 1),
          }
        : undefined;
    },
  };
  const { passed, failure } = await simulate({
    ...options,
    seeds: '1..5',
    time: '2s',
    shrink: '2s',
    save: directory,
  });
  equal(passed, false);
  has(failure, 'seed violation record replay path');
  equal(failure.violation.message, 'more than one');
  has(failure.violation, 'check message atMs nodes operations');
  has(
    failure.record,
    'version harness seed workload configuration replay phases faults history nodes ' +
      'messages sometimes results violation notTested traceHash durationMs wallMs',
  );
  equal(readFileSync(failure.path, 'utf8').trim(), failure.replay.trim());
  for (const replay of [failure.path, failure.replay]) {
    const again = await simulate({ ...options, replay, save: directory });
    equal(again.failure.violation.message, 'more than one');
  }
  await refused('invalid-argument', () => simulate({ ...options, seed: 1 }));
});

await check('a log store under faults', async () => {
  const cases = [];
  testLogStoreUnderFaults({
    test: (name, run) => cases.push([name, run]),
    create: (place) => new SqliteLogStore({ path: join(place, 'log.db') }),
    seeds: '1..2',
    time: '1s',
    workload: 'register',
    nodes: 3,
    clients: 2,
    shrink: 0,
    save: directory,
  });
  equal(cases.length, 2);
  for (const [, run] of cases) await run();
});

await check('histories of any program are read and judged', async () => {
  const good = [
    line(1, 'put', 10, 20, { value: '1' }),
    line(2, 'get', 30, 40, { output: '1', revision: 1, node: 'a' }),
  ].join('\n');
  const bad = [good, line(3, 'get', 50, 60, { output: '0' })].join('\n');
  const history = parseHistory(good, (operation) => shapeFault('register', operation));
  const file = join(directory, 'h.jsonl');
  writeFileSync(file, good);
  deepEqual(await readHistory(file), history);
  const options = {
    timeLimitMs: 5000,
    now: () => performance.now(),
    skewMs: 0,
    driftShare: 0,
    marginMs: 10_000,
  };
  const verdict = checkers.register.check(history, options);
  equal(verdict.type, 'ok');
  has(verdict, 'how checked');
  const illegal = checkers.register.check(parseHistory(bad));
  deepEqual(
    [illegal.type, typeof illegal.message, illegal.operations.length > 0],
    ['illegal', 'string', true],
  );
  equal(checkers.register.check([]).type, 'unknown');
  equal(checkers.register.orders(history)[0].end, 'whole');
  has(
    checkers,
    'register set append bank lock mutex read-write-lock semaphore fence ' +
      'guarded-counter election watch sessions map revisions exactly-once',
  );
  for (const [name, checker] of Object.entries(checkers)) {
    deepEqual([checker.name, typeof checker.promise], [name, 'string']);
  }
  equal(typeof shapeFault('register', { ...history[0], f: 'cas', value: 'no pair' }), 'string');
  let error;
  try {
    parseHistory(`${good}\nno json`);
  } catch (thrown) {
    error = thrown;
  }
  deepEqual([error.line, typeof error.rule], [3, 'string']);
});
await check('runReal takes its options, and rejects a module that does not load', async () => {
  const options = { store: 'file', seeds: 1, time: '1s', nodes: 1, clients: 1 };
  const report = join(directory, 'real.html');
  const machine = new URL('absent.mjs', import.meta.url);
  const error = await runReal({ ...options, report, machine }).catch((thrown) => thrown);
  equal(error.code, 'invalid-argument');
  match(error.message, /absent\.mjs/);
});
finish();
