/** The state of a defined machine: failed commands, frozen values, snapshots. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StateMachine } from '../../src/node/index.ts';
import { defineStateMachine, StateMap, type StateOf } from '../../src/machine/index.ts';
import { chunksOf, copy, Replicas, snapshotOf } from './support/replicas.ts';

interface Job {
  readonly name: string;
  attempts: number;
  readonly tags?: string[] | undefined;
}

const first = () => ({
  jobs: new StateMap<string, Job>(),
  finished: 0,
  last: undefined as string | undefined,
  stats: { added: 0, names: [] as string[] },
});
type Fields = StateOf<ReturnType<typeof first>>;
type Step = (state: Fields, effect: (effect: string) => void) => unknown;

/** Functions by their names, so that a test can give any step to `apply`. */
const steps = new Map<string, Step>();
let named = 0;

function nameOf(step: Step): string {
  named += 1;
  steps.set(`step ${named}`, step);
  return `step ${named}`;
}

function define() {
  const definition = defineStateMachine({
    state: first,
    apply: (state, name: string, { effect }: { effect: (effect: string) => void }) =>
      steps.get(name)!(state, effect),
    query: (state, name: string) => steps.get(name)!(state, () => undefined),
  });
  const log = new Replicas(definition.create(), definition.create());
  const calls = definition.use(log);
  return {
    log,
    create: definition.create,
    apply: async (step: Step) => (await calls.propose(nameOf(step))).result,
    query: async (step: Step) => await calls.query(nameOf(step)),
    effects: () => calls.pendingEffects(),
  };
}

const added: Step = (state) => {
  state.jobs.set('a', { name: 'first', attempts: 0, tags: ['x'] });
  state.finished = 1;
  state.stats = { added: 1, names: ['a'] };
};

const everything: Step = (state, effect) => {
  state.jobs.set('a', { name: 'second', attempts: 7 });
  state.jobs.set('b', { name: 'new', attempts: 0 });
  state.jobs.delete('a');
  state.jobs.clear();
  state.jobs.set('c', { name: 'later', attempts: 0 });
  state.finished = 5;
  state.last = 'c';
  effect('a mail');
  throw new Error('no');
};

test('[SM-4] a command whose apply throws has changed nothing', async () => {
  const { log, apply, effects } = define();
  await apply(added);
  const before = await snapshotOf(log.machines[0]!);
  await assert.rejects(apply(everything), /^Error: no$/);
  // The next command would commit any change that was not rolled back.
  await apply(() => undefined);
  for (const machine of log.machines) assert.equal(await snapshotOf(machine), before);
  assert.deepEqual(await effects(), []);
  // The same steps are committed if nothing throws.
  const result = await apply((state, effect) => {
    assert.throws(() => everything(state, effect), /no/);
    return [[...state.jobs.keys()], state.finished, state.last];
  });
  assert.deepEqual(result, [['c'], 5, 'c']);
});

test('[SM-4] values and results that JSON lacks reject the command as a whole', async () => {
  const { log, apply } = define();
  await apply(added);
  const before = await snapshotOf(log.machines[0]!);
  const rejected: Readonly<Record<string, readonly [Step, RegExp]>> = {
    'a date in a map': [
      (state) => state.jobs.set('b', { name: new Date(0) as never, attempts: 0 }),
      /the value of 'b' in a StateMap cannot be kept as JSON: 'name' is no plain object but Date/,
    ],
    'a number that JSON lacks': [
      (state) => state.jobs.set('b', { name: 'b', attempts: Number.NaN }),
      /'attempts' is NaN, which is no JSON number/,
    ],
    'a gap in an array': [
      (state) => state.jobs.set('b', { name: 'b', attempts: 0, tags: [undefined as never] }),
      /\[0\] is undefined/,
    ],
    'a key that is an object': [
      (state) => state.jobs.set({} as never, { name: 'b', attempts: 0 }),
      /a key of a StateMap is text or a finite number, not object/,
    ],
    'a property with a Map': [
      (state) => void Object.assign(state, { finished: 3, stats: new Map() }),
      /state\.stats: it is no plain object but Map/,
    ],
    'a value that contains itself': [
      (state) => {
        const names: unknown[] = [];
        names.push(names);
        state.stats = { added: 2, names: names as string[] };
      },
      /nested deeper than 100 levels, or contains itself/,
    ],
    'another StateMap': [
      (state) => Object.assign(state, { finished: 3, jobs: new StateMap() }),
      /read only property 'jobs'/,
    ],
    'a new property': [
      (state) => Object.assign(state, { more: 1 }),
      /not extensible\..* New properties belong in what `state` returns/,
    ],
    'a result with a function': [
      (state) => {
        state.finished = 3;
        return { sum: 1, call: () => 1 };
      },
      /the result cannot be sent as JSON: 'call' is a function/,
    ],
    'a promise': [
      async (state) => {
        state.finished = 3;
        await Promise.resolve();
        state.jobs.delete('a');
      },
      /must not be async\. Do what takes time before you propose/,
    ],
    'a result that only the answering replica would encode': [
      (state) => {
        state.finished = 3;
        return Array(600).fill('x'.repeat(2 ** 20));
      },
      /longer than 64 MiB/,
    ],
  };
  for (const [what, [step, message]] of Object.entries(rejected)) {
    await assert.rejects(apply(step), message, what);
    for (const machine of log.machines) assert.equal(await snapshotOf(machine), before, what);
  }
});

test('[SM-4] the error for a wrong key says what it was', async () => {
  const { apply } = define();
  for (const key of [Number.NaN, Number.POSITIVE_INFINITY, undefined]) {
    const set = apply((state) => state.jobs.set(key as never, { name: 'b', attempts: 0 }));
    await assert.rejects(set, {
      message: `a key of a StateMap is text or a finite number, not ${key}`,
    });
  }
});

test('[SM-6] values of the state are frozen: an object changes only by `set`', async () => {
  const { apply } = define();
  await apply(added);
  await assert.rejects(
    apply((state) => {
      const job = state.jobs.get('a') as Job;
      job.attempts += 1;
    }),
    /read only property 'attempts' .* Values in the state are frozen: set a changed copy/,
  );
  await assert.rejects(
    apply((state) => (state.jobs.get('a') as Job).tags!.push('y')),
    /not extensible/,
  );
  await assert.rejects(
    apply((state) => (state.stats.names as string[]).push('y')),
    /not extensible/,
  );
  await apply((state) => {
    const job: Job = { name: 'mine', attempts: 0 };
    state.jobs.set('b', job);
    assert.throws(() => (job.attempts = 1), TypeError);
  });
});

test('[SM-6] only apply changes the state: a query and a later turn cannot', async () => {
  const { log, apply, query } = define();
  await apply(added);
  const before = await snapshotOf(log.machines[0]!);
  let kept: Fields | undefined;
  await apply((state) => void (kept = state));
  assert.throws(() => kept!.jobs.delete('a'), /only `apply` may change the state/);
  await assert.rejects(
    query((state) => state.jobs.clear()),
    /only `apply` may change/,
  );
  await assert.rejects(
    query((state) => (state.finished = 9)),
    /must not change the state/,
  );
  await assert.rejects(
    query(() => Promise.reject(new Error('nobody hears this'))),
    /`query` returned a promise/,
  );
  assert.equal(await snapshotOf(log.machines[0]!), before);
});

const look: Step = ({ jobs, finished, last, stats }) => {
  const [a, b, c, d] = jobs.values();
  return [
    [Object.keys(b!), 'tags' in b!, Object.is(b!.attempts, 0), Object.is(finished, 0)],
    [Object.getPrototypeOf(c) === Object.prototype, 'tags' in d!, a, b, last, stats],
  ];
};

/** Proposes a step to one replica alone. */
async function resultOf(machine: StateMachine, step: Step): Promise<unknown> {
  const result = await new Replicas(machine).propose(Buffer.from(`c"${nameOf(step)}"`));
  return JSON.parse(Buffer.from(result).toString().replace(/^\d+ /, ''));
}

test('[SM-7] a restored replica has the same state, to the last byte', async () => {
  const { log, create, apply } = define();
  await apply(added);
  await apply((state) => {
    state.last = 'ä\ud800\u2028';
    state.finished = -0;
    const own: unknown = JSON.parse('{"__proto__":1,"2":-0,"1":null}');
    state.jobs.set('ü', { name: 'b', attempts: -0, tags: undefined, own } as Job);
    state.jobs.set('empty', Object.assign(Object.create(null), { name: '', attempts: 1 }));
    state.jobs.set('plain', { name: '', attempts: 1, tags: undefined });
  });
  const expected = await apply(look);
  log.machines.push(await copy(log.machines[0]!, create()));
  assert.deepEqual(await resultOf(log.machines[2]!, look), expected);
  assert.equal(await snapshotOf(log.machines[2]!), await snapshotOf(log.machines[0]!));
  assert.equal(log.machines[2]!.snapshotBytes, log.machines[0]!.snapshotBytes);
});

const fill = (from: number, to: number, attempts: number) => (state: Fields) => {
  for (let i = from; i < to; i++) {
    state.jobs.set(`job ${i}`, { name: 'x'.repeat(100), attempts });
  }
};

test('[SM-7] the size of the state follows from the state alone', async () => {
  const { log, create, apply } = define();
  await apply((state) => (state.last = 'x'.repeat(100)));
  await apply((state) => void (state.last = undefined));
  const restored = await copy(log.machines[0]!, create());
  assert.equal(log.machines[0]!.snapshotBytes, restored.snapshotBytes);
});

test('[SM-7] a snapshot shows the state at its cut while commands go on', async () => {
  const { log, create, apply } = define();
  await apply(fill(0, 10_000, 0));
  const expected = await snapshotOf(log.machines[0]!);
  const parts: Uint8Array[] = [];
  let step = 0;
  for await (const chunk of log.machines[0]!.snapshot()) {
    parts.push(chunk);
    step += 1;
    await apply(fill(step * 500, step * 500 + 200, step));
    await apply((state) => state.jobs.delete(`job ${step * 37}`));
    if (step === 10) await apply((state) => state.jobs.clear());
  }
  assert.equal(Buffer.concat(parts).toString(), expected);
  assert.ok(parts.length > 15, `${parts.length} chunks`);
  for (const part of parts) assert.ok(part.length <= 256 * 1024, `${part.length}`);
  // One entry may be larger than a chunk.
  await apply((state) => state.jobs.set('big', { name: 'y'.repeat(3_000_000), attempts: 0 }));
  const sizes = (await chunksOf(log.machines[0]!)).map(({ length }) => length);
  assert.ok(Math.max(...sizes) <= 256 * 1024);
  const restored = await copy(log.machines[0]!, create());
  assert.equal(await snapshotOf(restored), await snapshotOf(log.machines[0]!));
});

const lookForNoKeys: Step = ({ jobs }) =>
  [undefined, null, {}, 1n, Symbol('key')].flatMap((key) => [
    jobs.get(key as never) === undefined,
    jobs.has(key as never),
    jobs.delete(key as never),
  ]);

test('[SM-5] a key that cannot be there is absent, however large the map has been', async () => {
  const { apply } = define();
  const small = await apply(lookForNoKeys);
  await apply(fill(0, 5_000, 0));
  assert.deepEqual(await apply(lookForNoKeys), small);
  assert.deepEqual(small, Array.from({ length: 5 }, () => [true, false, false]).flat());
});

test('[SM-7] an incomplete snapshot is rejected', async () => {
  const { log, create, apply } = define();
  await apply(added);
  const whole = await snapshotOf(log.machines[0]!);
  const lines = whole.trimEnd().split('\n');
  const broken = {
    'its end is missing': `${lines.slice(0, -1).join('\n')}\n`,
    'it ends in the middle of a line': whole.slice(0, -1),
    'it goes on behind its end': `${whole}["value","more",1]\n`,
    'a line is no JSON': whole.replace('["value"', '["value'),
  };
  for (const [why, text] of Object.entries(broken)) {
    await assert.rejects(create().restore(chunks(text)), { code: 'corrupt-data' }, why);
  }
  await assert.rejects(create().restore(chunks(whole.replace(',1]', ',4]'))), /knows only up to 3/);
});

async function* chunks(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

test('[SM-40] a snapshot of another machine is rejected, and not called damaged', async () => {
  const { log, create, apply } = define();
  await apply(added);
  const whole = await snapshotOf(log.machines[0]!);
  await create().restore(chunks(...whole.split(/(?=,)/)));
  for (const parts of [['7'], ['HLFR\u0000'], ['["hold', 'all"]\n']]) {
    await assert.rejects(create().restore(chunks(...parts)), {
      code: 'configuration-mismatch',
      message: /^this data belongs to another state machine, or to a node .*`\. Start the node /,
    });
  }
});

function timeOf(work: () => unknown): number {
  const begun = performance.now();
  work();
  return performance.now() - begun;
}

test('[SM-8] a cut takes less time than to encode the entries', async () => {
  const definition = defineStateMachine({
    state: () => ({ map: new StateMap<number, number>() }),
    apply: ({ map }, count: number) => {
      for (let i = 0; i < count; i++) map.set(i, i);
    },
  });
  const log = new Replicas(definition.create());
  await definition.use(log).propose(100_000);
  const entries = Array.from({ length: 100_000 }, (_, i) => [i, i]);
  const runs = Array.from({ length: 9 }, () => ({
    cut: timeOf(() => log.machines[0]!.snapshot()),
    encoding: timeOf(() => JSON.stringify(entries)),
  }));
  // The shortest of each, since other programs may run meanwhile.
  const captured = Math.min(...runs.map((run) => run.cut));
  const encoding = Math.min(...runs.map((run) => run.encoding));
  assert.ok(captured < encoding / 5, `${captured} ms, against ${encoding} ms`);
});
