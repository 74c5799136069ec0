/** Both sides of every limit of jobs, and the requests that each level rejects. */
import assert from 'node:assert/strict';
import { JOB_LIMITS, LAST_DATE, type SessionId } from '../../../src/registry/index.ts';
import { text, times, txn } from '../commands.ts';
import { add, added, begin, claim, end, listed, POLICY, request } from '../job-commands.ts';
import { RULE, scheduled, sweep, sync, want } from '../job-commands.ts';
import { PLENTY, type Recorder, type Scenario } from '../recorder.ts';

const { dataChars, textChars, batch, queues } = JOB_LIMITS;
const TEXTS = [text(textChars), text(textChars + 1), 1];
const DATES = [-1, 0, 0.5, 1, LAST_DATE, LAST_DATE + 1];
const COUNTS = [-1, 0, 1, 2];

/** Returns an object for each value of each of these fields. */
function variants(names: string, values: readonly unknown[]): object[] {
  return names.split(' ').flatMap((name) => values.map((value) => ({ [name]: value })));
}

function producers(log: Recorder): void {
  begin(log);
  const names = [text(128), text(129), 'x', '', '.x', '_./-', 'a b', 1];
  log.each(variants('queue', names).map(add));
  log.each(variants('data', [text(dataChars), text(dataChars + 1), '', null]).map(add));
  log.each([...variants('key traceparent', TEXTS), ...variants('delayMs at', DATES)].map(add));
  const ids = [`q:${text(textChars - 2)}`, `q:${text(textChars - 1)}`, ':1', undefined];
  for (const id of ids) log.each(['retry', 'discard'].map((type) => request({ type, id })));
  log.each([request({ type: 'runNow', queue: '' }), request({ type: 'runNow', queue: 'q' })]);
  const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)]);
  log.each([add({ data: nested(7) }), add({ data: nested(8) })]);
  log.each(['', '{', 'null', '1', '[]', '{}', '{"type":["add"]}'].map(request));
  log.each([sweep(TEXTS.slice(0, 1)), sweep(TEXTS.slice(1)), sweep([], {})]);
}

function workers(log: Recorder): void {
  const [a] = begin(log);
  for (const more of [...variants('label node', TEXTS), ...variants('since', [-1, 0])]) {
    const session = log.session();
    log.send(sync(session, { worker: { label: '', node: '', since: 1, ...more } }), session);
  }
  log.each([sync((a + 1) as SessionId), sync(a, { worker: null }), sync(a)], a);
  log.send(sync(a));
  log.each(
    variants('ended wants holds', [{}, [1]]).map((more) => sync(a, more)),
    a,
  );
  const rules = [...variants('cron timeZone', TEXTS), ...variants('missed overlap', ['never'])];
  const policies = [
    ...variants('limit attempts lostRuns', COUNTS),
    ...variants('lostDelayMs', DATES),
    ...rules.map((rule) => ({ rule: { ...RULE, ...rule } })),
  ];
  const wants = [
    ...policies.map((policy, i) => ({ queue: `q${i}`, policy: { ...POLICY, ...policy } })),
    { policy: undefined },
    ...variants('count', [-1, 0, batch, batch + 1]),
    ...variants('plan', [{}, [-1, 1], ...DATES.map((date) => [0, date])]),
  ];
  for (const more of wants) log.send(sync(a, { wants: [want(more)] }), a);
  const id = added(log);
  const ends = [
    ...COUNTS.map((token) => [id, token, 'done']),
    ...DATES.map((delay) => ['none', 1, 'failed', delay]),
    [id, 1, 'unknown'],
  ];
  for (const one of ends) log.send(sync(a, { ended: [one] }), a);
  for (const error of TEXTS) end(log, a, claim(log, a), 'failed', 0, error);
}

function queueCount(log: Recorder): void {
  const [a] = begin(log);
  log.limits({ maxTxnOps: queues });
  log.expect('txn', txn(times(queues - 1, (i) => add({ queue: `q${i}`, data: '' }))));
  const id = added(log);
  log.send(add({ queue: 'more' }));
  claim(log, a, { queue: 'more' });
  // The queue ends with its last job.
  log.each([request({ type: 'discard', id }), add({ queue: 'more' })]);
}

function memory(log: Recorder): void {
  const [a] = begin(log);
  log.memoryEdge(add({ data: text(300), key: 'key', traceparent: 'trace' }));
  log.limitEdge('maxMachineBytes', add({ data: text(50) }));
  log.limitEdge('maxMachineBytes', add({ queue: 'new' }));
  log.edge(1, PLENTY, (one, heapBytes) => {
    one.memory(heapBytes);
    return claim(one, a, { queue: 'declared' }).error === undefined;
  });
  log.memory(1);
  claim(log, a);
}

/** An error is shortened while its queue is full. */
function errors(log: Recorder): void {
  const [a] = begin(log);
  added(log);
  log.edge(1, PLENTY, (one, maxMachineBytes) => {
    const claims = claim(one, a);
    one.limits({ maxMachineBytes });
    end(one, a, claims, 'failed', 0, text(100));
    one.checkpoint();
    return listed(one)[0]!.error!.length === 100;
  });
}

/** Claims `count` jobs, of which the last has `chars` characters. Returns whether all fit. */
function claimsAll(log: Recorder, session: SessionId, count: number, chars: number): boolean {
  const id = added(log, { data: text(chars), traceparent: 'é' });
  log.time += 5;
  if (count === 1) log.memory(1);
  const claims = claim(log, session);
  log.memory(PLENTY);
  end(log, session, claims, 'returned');
  log.send(request({ type: 'discard', id }));
  return claims.runs.length === count;
}

function results(log: Recorder): void {
  const [a] = begin(log);
  claim(log, a);
  log.edge(10_000, 0, (one, chars) => claimsAll(one, a, 1, chars));
  log.withoutCheckpoints(() => {
    for (let i = 0; i < 7; i++) added(log, { data: text(dataChars) });
    log.edge(dataChars, 0, (one, chars) => claimsAll(one, a, 8, chars));
    for (const { id } of listed(log)) log.send(request({ type: 'discard', id }));
  });
}

/** A schedule keeps a bounded number of waiting runs, and of dead letters. */
function backlog(log: Recorder): void {
  const [a] = begin(log);
  const { dateRequest } = claim(log, a, scheduled());
  const runNow = request({ type: 'runNow', queue: 'q' });
  log.expect('txn', txn(times(99, () => runNow)));
  const plan = [dateRequest!.serial, dateRequest!.after + 1];
  claim(log, a, { count: 0, plan });
  log.each([runNow, runNow]);
  log.time += 1;
  claim(log, a, { count: 0 });
  end(log, a, claim(log, a, { count: batch }), 'dead');
  log.checkpoint();
  end(log, a, claim(log, a), 'dead');
  assert.equal(listed(log).length, 100);
}

/** Level 5 ignores the fields that it does not know, and later levels reject them. */
function unknownParts(log: Recorder): void {
  const [a] = begin(log);
  const types = ['get', 'getKeyed', 'list', 'queues', 'constructor'];
  log.each(types.map((type) => request({ type, id: 'q:1', limit: 1 })));
  log.each(variants(`replace constructor é${text(50)}`, [true]).map(add));
  log.send(request({ type: 'discard', id: 'q:1', key: 'k' }));
  const parts = [
    { other: null },
    { worker: { label: '', node: '', since: 0, other: 1 } },
    { ended: [['q:1', 1, 'done', 0, '', 'result']] },
    { wants: [want({ other: 1 })] },
    { wants: [want({ plan: [1, 1, 1] })] },
    { wants: [want({ policy: { ...POLICY, retryFor: 1000, keep: 1 } })] },
    { wants: [want(scheduled({ other: 1 }, { queue: 's' }))] },
  ];
  for (const more of parts) log.send(sync(a, more), a);
}

function rising(log: Recorder): void {
  for (let level = 4; level <= log.highestLevel; level++) {
    log.raise(level);
    unknownParts(log);
  }
}

export const JOB_EDGES: readonly Scenario[] = [
  { name: 'fields of producers', since: 5, write: producers },
  { name: 'fields of workers', since: 5, write: workers },
  { name: 'number of queues', since: 5, write: queueCount },
  { name: 'memory of jobs', since: 5, write: memory },
  { name: 'errors in a full queue', since: 5, write: errors },
  { name: 'size of claims', since: 5, write: results },
  { name: 'backlog of a schedule', since: 5, write: backlog },
  { name: 'unknown requests and fields', since: 5, rises: true, write: rising },
];
