/** What happens to each kind of the user's functions, however it ends, in each kind of trouble. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { HoldfastError, type HoldfastService } from '../../src/index.ts';
import { counter } from './support/counter.ts';
import { VirtualService } from './support/virtual-service.ts';

type Call = { readonly signal: AbortSignal };
type Body = (call: Call) => Promise<void>;
type OnError = (error: unknown) => unknown;

/** Each has Holdfast call `body`. */
const KINDS = {
  job({ jobs }, body, onError) {
    jobs.queue('q').work((_data, run) => body(run), { onError });
    return jobs.queue('q').add(1);
  },
  withLock: ({ registry }, body, onError) => registry.withLock('l', body).catch(onError),
  lead: ({ registry }, body, onError) => registry.election('l').lead('me', body, { onError }),
  effect(service, body, onError) {
    void service.machine(counter).effects((_count, call) => body(call), { onError });
    return service.machine(counter).propose(null);
  },
} satisfies Record<string, (service: HoldfastService, body: Body, onError: OnError) => unknown>;

const BEHAVIOURS = {
  returns: (rig) => rig.sleep(7_000),
  throws: (rig) => rig.sleep(7_000).then(() => Promise.reject(new Error('its error'))),
  hangs: (_rig, { signal }) => once(signal, 'abort').then(() => signal.throwIfAborted()),
  ignores: () => new Promise(() => undefined),
} satisfies Record<string, (rig: VirtualService, call: Call) => Promise<void>>;

const TROUBLES = {
  shutdown: (rig) => rig.shutDown(),
  stop: (rig) => rig.service.stop(),
  async 'lost session'({ other: { registry } }) {
    for (const { id } of await registry.sessions()) await registry.closeSession(id);
  },
  outage: (rig) => rig.outage(20_000),
} satisfies Record<string, (rig: VirtualService) => Promise<void>>;

type Kind = keyof typeof KINDS;
type Behaviour = keyof typeof BEHAVIOURS;
type Trouble = keyof typeof TROUBLES;

/**
 * The events of each case in their order, with seconds since the trouble began. `error` or a code
 * is what `onError` or the caller gets, `again` is another call, and `named` a line in the log.
 * `left` is a job, an effect or a lock that remains after the service has stopped.
 */
const TABLE: Record<Trouble, Record<Kind, Record<Behaviour, string>>> = {
  shutdown: {
    job: {
      returns: 'stopped 7',
      throws: 'error, stopped 7, left',
      hangs: 'aborted 15, named, stopped 15, left',
      ignores: 'aborted 15, named, stopped 17, left',
    },
    withLock: {
      returns: 'stopped 7',
      throws: 'error, stopped 7',
      hangs: 'aborted 10, closed, named, stopped 10',
      ignores: 'aborted 10, named, stopped 12, left',
    },
    lead: {
      returns: 'aborted 0, stopped 7',
      throws: 'aborted 0, error, stopped 7',
      hangs: 'aborted 0, stopped 0',
      ignores: 'aborted 0, named, stopped 12, left',
    },
    effect: {
      returns: 'stopped 7',
      throws: 'error, stopped 7, left',
      hangs: 'aborted 10, error, named, stopped 10, left',
      ignores: 'aborted 10, named, stopped 12, left',
    },
  },
  stop: {
    job: {
      returns: 'stopped 7',
      throws: 'error, stopped 7, left',
      hangs: 'aborted 15, named, stopped 15, left',
      ignores: 'aborted 15, named, stopped 17, left',
    },
    withLock: {
      returns: 'aborted 0, named, stopped 2, left',
      throws: 'aborted 0, named, stopped 2, left',
      hangs: 'aborted 0, closed, stopped 0',
      ignores: 'aborted 0, named, stopped 2, left',
    },
    lead: {
      returns: 'aborted 0, named, stopped 2, left',
      throws: 'aborted 0, named, stopped 2, left',
      hangs: 'aborted 0, stopped 0',
      ignores: 'aborted 0, named, stopped 2, left',
    },
    effect: {
      returns: 'aborted 6, named, stopped 7',
      throws: 'aborted 6, error, named, stopped 7, left',
      hangs: 'aborted 6, error, named, stopped 6, left',
      ignores: 'aborted 6, named, stopped 8, left',
    },
  },
  'lost session': {
    job: {
      returns: 'aborted 5, session-expired, again',
      throws: 'aborted 5, session-expired, again',
      hangs: 'aborted 5, session-expired, again',
      ignores: 'aborted 5, session-expired, again',
    },
    withLock: {
      returns: 'aborted 0, session-expired',
      throws: 'aborted 0, session-expired',
      hangs: 'aborted 0, session-expired',
      ignores: 'aborted 0',
    },
    lead: {
      returns: 'aborted 0, again',
      throws: 'aborted 0, error, again',
      hangs: 'aborted 0, again',
      ignores: 'aborted 0',
    },
    effect: {
      returns: '',
      throws: 'error, again',
      hangs: '',
      ignores: '',
    },
  },
  outage: {
    job: {
      returns: '',
      throws: 'error, again',
      hangs: 'aborted 15, session-expired, again',
      ignores: 'aborted 15, session-expired, again',
    },
    withLock: {
      returns: '',
      throws: 'error',
      hangs: 'aborted 15, session-expired',
      ignores: 'aborted 15',
    },
    lead: {
      returns: 'again',
      throws: 'error, again',
      hangs: 'aborted 15, again',
      ignores: 'aborted 15',
    },
    effect: {
      returns: 'aborted 0',
      throws: 'aborted 0, error, again',
      hangs: 'aborted 0, not-leader, again',
      ignores: 'aborted 0, again',
    },
  },
};

function keysOf<Key extends string>(record: Record<Key, unknown>): Key[] {
  return Object.keys(record) as Key[];
}

async function isLeft(service: HoldfastService): Promise<boolean> {
  const lists = await Promise.all([
    service.jobs.list(),
    service.registry.lockQueue('l'),
    service.machine(counter).pendingEffects(),
  ]);
  return lists.flat().length > 0;
}

async function observe(trouble: Trouble, kind: Kind, behaviour: Behaviour): Promise<string> {
  const rig = new VirtualService();
  const { time, service } = rig;
  const events: string[] = [];
  const sinceMs = time.now();
  const note = (event: string) =>
    events.push(`${event} ${Math.round((time.now() - sinceMs) / 1000)}`);
  const aborted = () => note('aborted');
  let calls = 0;
  const body: Body = async (call) => {
    if (++calls > 1) {
      events.push('again');
      return;
    }
    call.signal.addEventListener('abort', aborted);
    await BEHAVIOURS[behaviour](rig, call).finally(() =>
      call.signal.removeEventListener('abort', aborted),
    );
  };
  await time.until(service.start());
  const onError: OnError = (error) =>
    events.push(error instanceof HoldfastError ? error.code : 'error');
  void KINDS[kind](service, body, onError);
  await time.advance(100);
  assert.equal(calls, 1);
  await time.until(TROUBLES[trouble](rig));
  if (service.status().phase === 'stopped') {
    if (rig.warnings.some(({ job, lock, effect }) => job ?? lock ?? effect)) events.push('named');
    note('stopped');
    if (await time.until(isLeft(rig.other))) events.push('left');
  } else {
    await time.advance(60_000);
  }
  return events.join(', ');
}

for (const trouble of keysOf(TROUBLES)) {
  test(`[SHUTDOWN-30] [SHUTDOWN-31] each function ends as the table says: ${trouble}`, async () => {
    for (const kind of keysOf(KINDS)) {
      for (const behaviour of keysOf(BEHAVIOURS)) {
        const seen = await observe(trouble, kind, behaviour);
        assert.equal(seen, TABLE[trouble][kind][behaviour], `${kind} ${behaviour}: ${seen}`);
      }
    }
  });
}

function rowOf(kind: Kind): string {
  const cells = keysOf(TROUBLES).map((trouble) => {
    const seconds = /aborted (\d+)/.exec(TABLE[trouble][kind].hangs)?.[1];
    if (seconds === undefined) return 'never';
    return seconds === '0' ? 'at once' : `${seconds} s`;
  });
  const afterError = TABLE.outage[kind].throws.includes('again') ? 'runs again' : 'rejects';
  const name = kind === 'job' || kind === 'effect' ? kind : `\`${kind}\``;
  return `| ${[name, ...cells, afterError].join(' | ')} |`;
}

test("[SHUTDOWN-30] the manual's table is an extract of this one", () => {
  const rows = keysOf(KINDS).map(rowOf).join('\n');
  assert.ok(readFileSync('docs/reference/services.md', 'utf8').includes(rows), rows);
});

test('[SHUTDOWN-30] a shutdown waits for functions that begin during it', async () => {
  const rig = new VirtualService();
  const { registry } = rig.service;
  await rig.time.until(rig.service.start());
  const first = registry.withLock('a', () => rig.sleep(2_000));
  await rig.time.advance(100);
  const nested = () => registry.withLock('c', () => rig.sleep(5_000));
  const later = rig.sleep(1_000).then(() => registry.withLock('b', nested));
  await rig.time.until(Promise.all([rig.shutDown(), first, later]));
  assert.deepEqual(rig.warnings, []);
});

for (const options of [{}, { limit: 1 }]) {
  test(`[SHUTDOWN-33] a shutdown awaits callers of lock: ${JSON.stringify(options)}`, async () => {
    const rig = new VirtualService();
    const { registry } = rig.service;
    await rig.time.until(rig.service.start());
    await rig.time.until(registry.lock('kept', options));
    await rig.time.advance(11_000);
    const count = async (): Promise<void> => {
      await registry.lock('turns', options);
      try {
        await rig.sleep(2_000);
        await registry.increment('count');
      } finally {
        await registry.unlock('turns');
      }
    };
    const callers = [count(), count()];
    await rig.time.advance(100);
    const sinceMs = rig.time.now();
    await rig.time.until(Promise.all([rig.shutDown(), ...callers]));
    assert.equal(Math.round((rig.time.now() - sinceMs) / 1000), 4);
    assert.deepEqual(rig.warnings, []);
  });
}

test('[SHUTDOWN-33] a loop of lock and unlock is refused before it is cut off', async () => {
  const rig = new VirtualService();
  const { registry } = rig.service;
  await rig.time.until(rig.service.start());
  const loop = async (): Promise<never> => {
    for (;;) {
      const lock = await registry.lock('turns');
      await rig.sleep(900);
      assert.equal(lock.signal.aborted, false);
      await lock.unlock();
    }
  };
  const refused = assert.rejects(loop(), { code: 'closed' });
  await rig.time.advance(100);
  await rig.time.until(Promise.all([rig.shutDown(), refused]));
  assert.deepEqual(rig.warnings, []);
});

test('[SHUTDOWN-30] a shutdown waits for a handler that has lost its job', async () => {
  const rig = new VirtualService();
  const { time, service } = rig;
  const sinceMs = time.now();
  await time.until(service.start());
  await time.until(
    KINDS.job(
      service,
      () => rig.sleep(15_000),
      () => undefined,
    ),
  );
  await time.advance(100);
  await time.until(TROUBLES['lost session'](rig));
  await time.advance(10_000);
  assert.equal(service.jobs.worker.isRunning, false);
  await time.until(rig.shutDown());
  assert.equal(Math.round((time.now() - sinceMs) / 1000), 15);
});

/** Returns a started service, and `pay`, which counts the payments that begin and are cut off. */
async function shop() {
  const rig = new VirtualService();
  await rig.time.until(rig.service.start());
  const counts = { begun: 0, done: 0 };
  const { registry } = rig.service;
  const pay = (name: string) =>
    registry.withLock(name, async ({ signal }) => {
      counts.begun++;
      await rig.sleep(1_300);
      if (!signal.aborted) counts.done++;
    });
  const shutDown = async () => {
    await rig.time.advance(100);
    const sinceMs = rig.time.now();
    await rig.time.until(rig.shutDown());
    return Math.round((rig.time.now() - sinceMs) / 1000);
  };
  return { rig, registry, counts, pay, shutDown };
}

test('[SHUTDOWN-32] no function of an endless stream is cut off', async () => {
  for (const hasJob of [false, true]) {
    const { rig, counts, pay, shutDown } = await shop();
    const longJob = () => rig.sleep(14_000);
    if (hasJob) await rig.time.until(KINDS.job(rig.service, longJob, () => undefined));
    const streams = ['a', 'a', 'b', 'c'].map(async (name, i) => {
      await rig.sleep(i * 400);
      for (;;) await pay(name);
    });
    const ends = streams.map((stream) => assert.rejects(stream, { code: 'closed' }));
    assert.ok((await shutDown()) < (hasJob ? 18 : 10));
    await rig.time.until(Promise.all(ends));
    assert.ok(counts.begun > 10);
    assert.deepEqual([counts.done, rig.warnings], [counts.begun, []]);
  }
});

test('[SHUTDOWN-32] queued callers get their turns while there is time', async () => {
  const { counts, pay, shutDown } = await shop();
  const calls = Array.from({ length: 7 }, () => pay('a').catch(({ code }) => code));
  await shutDown();
  assert.deepEqual((await Promise.all(calls)).filter(Boolean), ['closed', 'closed']);
  assert.deepEqual(counts, { begun: 5, done: 5 });
});

test('[SHUTDOWN-32] a running function may take another lock at any time', async () => {
  const { rig, registry, counts, pay, shutDown } = await shop();
  const outer = registry.withLock('a', () => rig.sleep(9_500).then(() => pay('b')));
  assert.equal(await shutDown(), 11);
  await outer;
  assert.equal(counts.done, 1);
});

test('[SHUTDOWN-30] the last function of a shutdown may hold a list of locks', async () => {
  const { rig, registry, shutDown } = await shop();
  const transfer = registry.withLock(['a', 'b'], () => rig.sleep(1_000).then(() => 'done'));
  assert.deepEqual(await Promise.all([shutDown(), transfer]), [1, 'done']);
});

test('[SHUTDOWN-32] a slow function that begins late ends, and so does its follow-up', async () => {
  const { rig, registry, shutDown } = await shop();
  const pay = async () => {
    await registry.withLock('a', () => rig.sleep(5_900));
    return await registry.increment('receipts');
  };
  assert.deepEqual(await Promise.all([pay(), pay(), shutDown()]), [1, 2, 12]);
});

test('[SHUTDOWN-32] a standby does not delay a shutdown', async () => {
  const { rig, pay, shutDown } = await shop();
  await rig.time.until(rig.other.registry.acquire('a'));
  const standby = assert.rejects(pay('a'), { code: 'closed' });
  await rig.time.advance(11_000);
  assert.equal(await shutDown(), 0);
  await standby;
});

test('[SHUTDOWN-32] a shutdown waits for the promise of onError', async () => {
  for (const kind of ['job', 'lead', 'effect'] as const) {
    const { rig, shutDown } = await shop();
    void KINDS[kind](
      rig.service,
      () => BEHAVIOURS.throws(rig),
      () => rig.sleep(2_000),
    );
    assert.equal(await shutDown(), 9, kind);
  }
});

test('[LOCK-300] the log names a function that keeps `lead` from campaigning', async () => {
  for (const [behaviour, lines] of [
    ['ignores', 1],
    ['returns', 0],
  ] as const) {
    const { rig } = await shop();
    void KINDS.lead(
      rig.service,
      () => BEHAVIOURS[behaviour](rig),
      () => undefined,
    );
    await rig.time.advance(100);
    await rig.time.until(TROUBLES['lost session'](rig));
    await rig.time.advance(30_000);
    assert.equal(rig.warnings.filter(({ line }) => /not campaign/.test(line)).length, lines);
  }
});
