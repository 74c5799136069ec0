/** Candidates and streams that outlast losses and outages. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeadFunction } from '../../src/client/index.ts';
import { failure, harness, type Harness } from './support/harness.ts';
import { eventually } from './support/wait.ts';

type Term = Parameters<LeadFunction>[0];

function raised(): Harness {
  const harnessed = harness();
  harnessed.cluster.raise();
  return harnessed;
}

async function outage({ time, cluster }: Harness): Promise<void> {
  for (const node of cluster.nodes.values()) node.goDown();
  await time.advance(30_000);
  for (const node of cluster.nodes.values()) node.state = 'up';
}

function sleep({ time }: Harness, ms: number): Promise<void> {
  return new Promise((resolve) => time.setTimer(ms, resolve));
}

test('[LOCK-300] leaders and waiters campaign again after an outage and a break', async () => {
  const harnessed = raised();
  const { time, registry, another } = harnessed;
  const terms: Term[] = [];
  const stop = new AbortController();
  const leads = ['a', 'b'].map((value) =>
    another()
      .election('n')
      .lead(value, (term) => terms.push(term), { signal: stop.signal }),
  );
  const expect = async (...ended: boolean[]): Promise<void> => {
    await time.advance(15_000);
    assert.deepEqual(
      terms.map(({ signal }) => signal.aborted),
      ended,
    );
    assert.equal((await time.until(registry.lockQueue('n'))).length, 2);
    assert.equal((await time.until(registry.election('n').leader()))?.token, terms.at(-1)!.token);
  };
  await expect(false);
  await outage(harnessed);
  await expect(true, false);
  await time.until(registry.breakLock('n', terms[1]!.token, 'test'));
  await expect(true, true, false);
  stop.abort();
  await time.until(Promise.all(leads));
  assert.equal(terms[2]!.signal.aborted, true);
  assert.equal((await time.until(registry.lockQueue('n'))).length, 0);
});

test('[LOCK-300] a function whose call fails in an outage runs again', async () => {
  const harnessed = raised();
  const { time, registry } = harnessed;
  let terms = 0;
  const lead = registry.election('n').lead('a', async ({ proclaim }) => {
    for (terms++; ; await sleep(harnessed, 500)) await proclaim('b', { timeout: '1s' });
  });
  await eventually(time, 'a leader', () => terms === 1);
  await outage(harnessed);
  await eventually(time, 'a leader again', () => terms === 2);
  await time.until(Promise.all([registry.close(), lead]));
});

test('[LOCK-300] a function that ignores its loss does not run twice at once', async () => {
  const harnessed = harness();
  const { time, registry } = harnessed;
  const tokens: number[] = [];
  void registry.election('n').lead('a', async ({ token }) => {
    if (tokens.push(token) > 1) return;
    await sleep(harnessed, 5_000);
    throw new Error('too late');
  });
  await time.advance(100);
  await time.until(registry.breakLock('n', tokens[0]!, 'test'));
  await time.advance(4_000);
  assert.equal(tokens.length, 1);
  await eventually(time, 'the next call', () => tokens.length === 2);
});

for (const [how, workMs, withinMs] of [
  ['signal', 5_000, 5_200],
  ['close', 1_000, 1_200],
  ['close', 5_000, 16_000],
] as const) {
  test(`[LOCK-301] after a ${how}, no other leads during a function of ${workMs} ms`, async () => {
    const harnessed = raised();
    const { time, registry, another } = harnessed;
    const stop = new AbortController();
    const begunAtMs = time.now();
    const lead = registry
      .election('n')
      .lead('a', () => sleep(harnessed, workMs), { signal: stop.signal });
    await time.advance(100);
    if (how === 'signal') stop.abort();
    else void registry.close();
    await time.until(another().election('n').campaign('b'));
    const tookMs = time.now() - begunAtMs;
    assert.ok(tookMs >= workMs && tookMs < withinMs, `${tookMs} ms`);
    await time.until(lead);
  });
}

test('[LOCK-301] lead rejects for a failing function and for a hopeless campaign', async () => {
  const { time, registry } = raised();
  const election = registry.election('n');
  const terms: Term[] = [];
  const fail = (term: Term): never => {
    terms.push(term);
    throw new RangeError('a bug');
  };
  await time.until(assert.rejects(election.lead('a', fail), RangeError));
  assert.equal((await time.until(registry.lockQueue('n'))).length, 0);
  await time.until(election.lead('a', fail, { signal: AbortSignal.abort() }));
  assert.equal((await failure(election.lead('a', {} as never))).code, 'invalid-argument');
  assert.equal(
    (await failure(election.lead('a', fail, { session: 1 } as never))).code,
    'invalid-argument',
  );
  // Below level 7, the name of a semaphore cannot be that of an election.
  const old = harness();
  await old.time.until(old.registry.acquire('n', { limit: 2 }));
  const hopeless = failure(old.registry.election('n').lead('a', fail));
  assert.equal((await old.time.until(hopeless)).code, 'lock-conflict');
  await time.until(registry.close());
  assert.equal((await failure(election.lead('a', fail))).code, 'closed');
  assert.deepEqual(
    terms.map(({ signal }) => signal.aborted),
    [true],
  );
});

test('[LOCK-302] observe outlasts an outage at its start, and one before an event', async () => {
  const harnessed = raised();
  const { time, registry, another } = harnessed;
  const leadership = await time.until(another().election('n').campaign('a', { ttl: '10m' }));
  const events = registry.election('n').observe()[Symbol.asyncIterator]();
  const afterOutage = async (): Promise<string> => {
    const [over, next] = [outage(harnessed), events.next()];
    await over;
    return (await time.until(next)).value.leader.text();
  };
  assert.equal(await afterOutage(), 'a');
  await time.until(
    Promise.all([events.next(), leadership.proclaim('b'), leadership.proclaim('c')]),
  );
  await time.advance(100);
  assert.equal(await afterOutage(), 'c');
});

test('[LOCK-302] subscriptions and notices that begin in an outage outlast it', async () => {
  const harnessed = raised();
  const { time, registry, another } = harnessed;
  const map = await time.until(registry.map('m'));
  const over = outage(harnessed);
  const streams = [map.subscribe(), map.subscribe({ initial: true })];
  const changes = Promise.all(streams.map((stream) => stream[Symbol.asyncIterator]().next()));
  const notices = another().notices();
  const notice = notices[Symbol.asyncIterator]().next();
  await over;
  await time.advance(5_000);
  await time.until(map.put('k', 1));
  assert.deepEqual(
    (await time.until(changes)).map(({ value }) => value?.key),
    ['k', 'k'],
  );
  await time.until(notices.close());
  assert.equal((await time.until(notice)).done, true);
});

test('[LOCK-304] with onError, a leader resigns, backs off, and campaigns again', async () => {
  const harnessed = raised();
  const { time, registry } = harnessed;
  time.random = () => 0.999;
  const pauses: number[] = [];
  const queues: Promise<readonly unknown[]>[] = [];
  let failedAtMs = time.now();
  const work = async (): Promise<void> => {
    const terms = pauses.push(Math.round((time.now() - failedAtMs) / 1000));
    if (terms === 8) await sleep(harnessed, 61_000);
    if (terms <= 8) throw new Error('the feed is away');
  };
  const onError = (): void => {
    failedAtMs = time.now();
    queues.push(registry.lockQueue('n'));
  };
  const lead = registry.election('n').lead('a', work, { onError });
  await time.advance(160_000);
  assert.deepEqual(pauses, [0, 1, 2, 4, 8, 16, 30, 30, 1]);
  assert.deepEqual((await Promise.all(queues)).flat(), []);
  await time.until(Promise.all([registry.close(), lead]));
});

test('[LOCK-304] onError gets the errors of campaigns, and may throw itself', async (t) => {
  t.mock.method(process, 'emitWarning', () => undefined);
  const { time, registry } = raised();
  const election = registry.election('n');
  const wrong = election.lead('a', () => undefined, { onError: 'log' as never });
  await assert.rejects(wrong, /onError must be a function/);
  t.mock.method(election, 'campaign', () => Promise.reject(new Error('denied')));
  const onError = t.mock.fn(() => assert.fail('the logger is broken'));
  const lead = election.lead('a', () => undefined, { onError });
  await eventually(time, 'two errors', () => onError.mock.callCount() === 2);
  await time.until(Promise.all([registry.close(), lead]));
});
