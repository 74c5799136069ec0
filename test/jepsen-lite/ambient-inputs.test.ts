/** The use of a clock, of random numbers or of the environment is noticed, whatever it returned. */
import assert from 'node:assert/strict';
import crypto, { randomBytes, randomInt } from 'node:crypto';
import os, { hostname } from 'node:os';
import { performance as importedPerformance } from 'node:perf_hooks';
import { env, hrtime, pid } from 'node:process';
import { test } from 'node:test';
import { withBreakpoints } from '../../jepsen-lite/explain/ambient/breakpoints.ts';
import { whilePatched } from '../../jepsen-lite/explain/ambient/patches.ts';
import { causeText } from '../../jepsen-lite/explain/cause-text.ts';
import { inThisThread } from '../../jepsen-lite/explain/replica-runner.ts';
import { findCause } from '../../jepsen-lite/explain/replica-pairs.ts';
import { defineStateMachine, type StateMachine } from '../../src/index.ts';
import { Counters } from './support/counters.ts';

const LOCATION = String.raw` at \S*ambient-inputs\.test\.[jt]s:\d+:\d+$`;

async function causeOf(
  stateMachine: () => StateMachine,
  { command = 'c1', harmless = [] as readonly string[] } = {},
): Promise<string> {
  const commands = [1, 2, 3, 4, 5, 6, 7].map((index) => {
    return { command: Buffer.from(command), context: { index, term: 1, time: index, version: 1 } };
  });
  const run = inThisThread({ stateMachine });
  const cause = await findCause({ run, commands, restoredAt: [], harmless });
  if (cause === undefined) return 'none';
  const { text, details } = causeText(cause, false);
  return [text, ...details].join('\n');
}

/** A machine that returns what `work` returns. */
function returning(work: () => unknown): () => StateMachine {
  return defineStateMachine({ state: () => ({}), apply: () => work() }).create;
}

/** A machine that drops the value, so that only its use can be noticed. */
function using(work: () => unknown): () => StateMachine {
  return returning(() => void work());
}

function named(phase: string, name: string): RegExp {
  const escaped = name.replaceAll(/[().]/g, String.raw`\$&`);
  return new RegExp(`^${phase} (calls|reads) .*${escaped}.*${LOCATION}`, 'm');
}

type Case = readonly [name: string, work: () => unknown];

const UTC_FORMAT = new Intl.DateTimeFormat('en', { timeZone: 'UTC' });

const USES: readonly (readonly [cause: RegExp, ...Case[]])[] = [
  [
    /depends on the clock/,
    ['Date.now()', () => Date.now()],
    ['new Date()', () => new Date()],
    ['performance.now()', () => performance.now()],
    ['performance.now()', () => importedPerformance.now()],
    ['process.hrtime()', () => hrtime()],
    ['process.hrtime.bigint()', () => process.hrtime.bigint()],
    ['process.uptime()', () => process.uptime()],
    ['os.uptime()', () => os.uptime()],
    ['dateTimeFormat.format()', () => UTC_FORMAT.format()],
    ['dateTimeFormat.formatToParts()', () => UTC_FORMAT.formatToParts()],
  ],
  [
    /depends on random numbers/,
    ['Math.random()', () => Math.random()],
    ['randomBytes()', () => randomBytes(4)],
    ['randomInt()', () => randomInt(4)],
    ['randomUUID()', () => crypto.randomUUID()],
    ['crypto.getRandomValues()', () => globalThis.crypto.getRandomValues(new Uint8Array(1))],
  ],
  [
    /depends on the environment/,
    ['process.env.MODE', () => process.env['MODE']],
    ['process.env.PATH', () => env['PATH']],
    ['process.env.MODE', () => 'MODE' in process.env],
    ['process.env.MODE', () => Object.hasOwn(process.env, 'MODE')],
    ['process.env', () => Object.getOwnPropertyNames(process.env)],
    ['process.pid', () => process.pid],
    ['process.pid', () => pid % 2],
    ['process.platform', () => process.platform],
    ['process.cwd()', () => process.cwd()],
    ['os.hostname()', () => hostname()],
    ['os.freemem()', () => os.freemem()],
  ],
  [
    /depends on the locale or the time zone/,
    ['date.getHours()', () => new Date(0).getHours()],
    ['date.toString()', () => String(new Date(0))],
    ['new Date(local time)', () => new Date(2020, 0, 1)],
    ['new Date(local time)', () => new Date('2020-01-01T10:00')],
    ['date.toLocaleDateString()', () => new Date(0).toLocaleDateString('en')],
    ['number.toLocaleString()', () => (1.5).toLocaleString()],
    ['text.localeCompare()', () => 'a'.localeCompare('b')],
    ['Intl.Collator()', () => new Intl.Collator()],
  ],
];

test('[KIT-440] each ambient input is named with its line, though it changed nothing', async () => {
  for (const [kind, ...cases] of USES) {
    for (const [name, work] of cases) {
      const cause = await causeOf(using(work));
      assert.match(cause, named('apply', name));
      assert.match(cause, kind, name);
    }
  }
});

test('[KIT-440] a deadline and a rare chance get an example', async () => {
  const validUntil = Date.now() + 900_000;
  const late = await causeOf(returning(() => Date.now() > validUntil));
  assert.match(late, /^result: true with one time, false with another$/m);
  const rare = await causeOf(returning(() => Math.random() < 1e-12));
  assert.match(rare, /^result: false with some numbers, true with others$/m);
});

test('[KIT-440] references that a module has kept are noticed', async () => {
  const [now, random, KeptDate, kept] = [Date.now, Math.random, Date, { ...os, ...crypto }];
  const [sinceStart, variables] = [performance.now.bind(performance), process.env];
  const cases: readonly Case[] = [
    ['Date.now()', () => now()],
    ['new Date()', () => new KeptDate()],
    ['Math.random()', () => random()],
    ['performance.now()', () => sinceStart()],
    ['os.hostname()', () => kept.hostname()],
    ['randomUUID()', () => kept.randomUUID()],
    ['getRandomValues()', () => crypto.getRandomValues(new Uint8Array(1))],
    ['process.env.MODE', () => variables['MODE']],
  ];
  await withBreakpoints(async () => {
    for (const [name, work] of cases)
      assert.match(await causeOf(using(work)), named('apply', name));
    assert.equal(await causeOf(using(() => new KeptDate(5))), 'none');
  });
  const loaded = await whilePatched(async () => process.env);
  assert.match(await causeOf(using(() => loaded['PATH'])), named('apply', 'process.env.PATH'));
});

test('[KIT-440] snapshot, restore and the first state are watched, too', async () => {
  class Stamped extends Counters {
    override async *snapshot(): AsyncIterable<Uint8Array> {
      yield* super.snapshot();
      Date.now();
    }
  }
  class Shuffled extends Counters {
    override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
      await super.restore(chunks);
      Math.random();
    }
  }
  const command = '"a"';
  assert.match(await causeOf(() => new Stamped(), { command }), named('snapshot', 'Date.now()'));
  assert.match(await causeOf(() => new Shuffled(), { command }), named('restore', 'Math.random()'));
  const { create } = defineStateMachine({ state: () => ({ since: Date.now() }), apply: () => 1 });
  assert.match(await causeOf(create), named('state', 'Date.now()'));
});

const lines: string[] = [];
function log(text: string): void {
  lines.push(`${new Date().toISOString()} ${hostname()} ${text}`);
}

const HARMLESS: readonly (() => unknown)[] = [
  () => new Date(5).toISOString(),
  () => new Date('2020-01-01').getUTCHours(),
  () => Date.parse('2020-01-01T10:00:00+02:00') + Date.parse('2020-01-01T10:00:00.000Z'),
  () => new Date(5).toLocaleString('en', { timeZone: 'UTC' }),
  () => 'a'.localeCompare('b', 'en'),
  () => UTC_FORMAT.format(5),
  () => void os.tmpdir(),
  () => crypto.createHash('sha1').update('a').digest('hex'),
  () => console.log('applied', { at: new Date(5) }),
  () => console.error(`${new Date().toISOString()} ${pid} ${process.pid} applied`),
  () => void process.stderr.write(`${Date.now()}\n`),
  () => void (process.env['DEBUG'] !== undefined && console.log('applied')),
  () => log('applied'),
  () => {
    const begun = performance.now();
    if (performance.now() - begun > 100) console.warn('slow');
  },
];

const withFile = (): StateMachine => Object.assign(new Counters(), { file: crypto.randomUUID() });

test('[KIT-441] given dates, named locales and logging raise no alarm', async () => {
  for (const work of HARMLESS) assert.equal(await causeOf(returning(work)), 'none', String(work));
  assert.equal(await causeOf(withFile, { command: '"a"' }), 'none');
});

const isSunday = (): boolean => new Date().getUTCDay() === 0;

test('[KIT-441] a line in the log does not excuse a use that has an effect', async () => {
  const logging = (work: () => unknown): (() => StateMachine) =>
    returning(() => [work(), console.log('applied')][0]);
  assert.match(await causeOf(logging(() => Date.now() > 1e12)), named('apply', 'Date.now()'));
  const hour = Math.floor(Date.now() / 3.6e6);
  const isOpen = (): boolean => Math.abs(Date.now() / 3.6e6 - hour) < 2;
  assert.match(await causeOf(logging(isOpen)), named('apply', 'Date.now()'));
  assert.match(await causeOf(logging(isSunday)), /false with one time, true with another/);
  assert.match(await causeOf(logging(() => hostname() === '?')), named('apply', 'os.hostname()'));
  assert.match(await causeOf(returning(() => env['LOG_ALL'] ?? '')), /reads process\.env\.LOG_ALL/);
});

test('[KIT-441] a use that the test calls harmless counts only if it has an effect', async () => {
  const harmless = ['performance.now()'];
  assert.equal(
    await causeOf(
      using(() => performance.now()),
      { harmless },
    ),
    'none',
  );
  assert.match(
    await causeOf(
      returning(() => performance.now()),
      { harmless },
    ),
    /on the clock/,
  );
});

test('[KIT-441] a use of the time zone that the test calls harmless is trusted', async () => {
  const daysInMonth = returning(() => new Date(2024, 2, 0).getDate());
  assert.match(await causeOf(daysInMonth), /time zone[^]*option harmless/);
  const harmless = ['new Date(local time)', 'date.getDate()'];
  assert.equal(await causeOf(daysInMonth, { harmless }), 'none');
});

test('[KIT-441] a serializer may recognize dates by their constructor', async () => {
  assert.equal(await whilePatched(async () => Date), Date);
  class Dated extends Counters {
    since: unknown = new Date(5);
    override apply(): Uint8Array {
      return Buffer.from(typeof this.since);
    }
    override async *snapshot(): AsyncIterable<Uint8Array> {
      const isDate = Object(this.since).constructor === Date;
      yield Buffer.from(JSON.stringify([isDate, this.since]));
    }
    override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
      for await (const chunk of chunks) {
        const [isDate, since] = JSON.parse(Buffer.from(chunk).toString());
        this.since = isDate === true ? new Date(since) : since;
      }
    }
  }
  assert.equal(await causeOf(() => new Dated()), 'none');
});

const inputs = (): unknown[] => [Date, Date.now, process.env, hostname, pid, console.log];

test('[KIT-441] other code is not watched, and the process is left as it was', async () => {
  const before = inputs();
  class Waiting extends Counters {
    override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
      await new Promise((resolve) => setTimeout(resolve, 3));
      await super.restore(chunks);
    }
  }
  const timer = setInterval(() => Date.now(), 1);
  const cause = await causeOf(() => new Waiting(), { command: '"a"' });
  clearInterval(timer);
  assert.equal(cause, 'none');
  assert.deepEqual(inputs(), before);
});
