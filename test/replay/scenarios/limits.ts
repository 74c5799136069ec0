/** Each limit of the cluster on both sides of its edge, in a section that has the limit's name. */
import {
  CLUSTER_LIMIT_TABLE,
  defaultLimits,
  type ConnectionId,
  type RegistryLimits,
  type Revision,
} from '../../../src/registry/index.ts';
import {
  activate,
  call,
  get,
  grant,
  leasePut,
  lock,
  mapPut,
  oneKey,
  openMap,
} from '../commands.ts';
import { openSession, openTable, put, putRole, range, readAt, remove } from '../commands.ts';
import { selected, store, text, times, txn, under } from '../commands.ts';
import { toBytes } from '../log-file.ts';
import type { Recorder, Scenario } from '../recorder.ts';

type Name = keyof RegistryLimits;
type Write = (log: Recorder, name: Name) => void;

const ALL = under('k');

/** Writes a few revisions, 10 ms apart, and returns the first. */
function fill(log: Recorder): Revision {
  const revisions = times(5, (i) => {
    log.time += 10;
    return log.expect('key', put(`k/${i}`, text(62 + i))).revision;
  });
  return revisions[0]!;
}

function history(log: Recorder, name: Name): void {
  const first = fill(log);
  log.send(remove('k/0'));
  log.edge(100_000, 1, (trial, value) => {
    trial.limits({ [name]: value });
    return !trial.accepts(readAt(first + 1));
  });
}

const CASES: Readonly<Record<Name, Write>> = {
  maxKeyBytes(log, name) {
    const session = log.session();
    const key = text(20);
    log.each([openTable('t'), openMap('m')], session);
    for (const command of [
      put(key),
      lock(`${key}l`),
      store(key),
      mapPut('m', key),
      remove('yyy'),
    ]) {
      log.limitEdge(name, command, session);
    }
    if (log.level < 3) return;
    log.send(activate());
    log.limitEdge(name, putRole('r', { grants: [grant(oneKey(key))] }));
    log.limitEdge(name, call(['context.emit', key, 1]));
  },
  maxValueBytes(log, name) {
    const value = toBytes(text(20));
    log.each([openTable('t'), openMap('m')], log.session());
    const plain = put('k', text(20));
    for (const command of [
      plain,
      txn([plain]),
      store('k', { value }),
      mapPut('m', 'k', text(20)),
    ]) {
      log.limitEdge(name, command);
    }
    if (log.level < 3) return;
    log.send(activate());
    log.limitEdge(name, txn([leasePut('k', { value })]));
    log.limitEdge(
      name,
      call(['context.emit', 1], ['context.emit', 'topic', 2], ['context.emit', 3]),
    );
    log.limitEdge(name, call(['context.after', 1000, [['trace']]]));
  },
  maxLabelBytes(log, name) {
    const session = log.session();
    const metadata = toBytes(text(20));
    log.limitEdge(name, openSession({ label: text(20) }));
    log.limitEdge(name, openSession({ metadata }));
    log.limitEdge(name, { ...lock('l'), metadata }, session);
    const { token } = log.expect('lock', lock('l'), session);
    log.limitEdge(name, { type: 'breakLock', name: 'l', token, reason: text(20) });
    log.limitEdge(name, put('k'), { node: text(20) });
  },
  maxSessions(log, name) {
    log.each([openSession(), openSession()]);
    log.limitEdge(name, openSession());
  },
  maxSessionEdges(log, name) {
    const [session, idle] = [log.session(), log.session()];
    const connect = { edge: 'monitor', peer: session } as const;
    log.each([openTable('t'), store('a', { connect }), store('b', { connect })]);
    log.send({ type: 'tableErase', table: 't', key: 'b' });
    log.limitEdge(name, store('c', { connect }));
    log.limitEdge(name, { type: 'tableConnect', table: 't', key: 'a', ...connect });
    const connections = [1, 2, 3] as ConnectionId[];
    log.limitEdge(name, { type: 'acknowledgeNotices', session: idle, connections });
  },
  maxTableRecords(log, name) {
    const connect = { edge: 'link', peer: log.session() } as const;
    log.each([openTable('t'), store('a')]);
    log.limitEdge(name, store('b'));
    log.limitEdge(name, store('c', { connect }));
    log.limitEdge(name, { type: 'tableConnect', table: 't', key: 'a', ...connect });
  },
  maxMapEntries(log, name) {
    log.each([openMap('m'), mapPut('m', 'a'), mapPut('m', 'b')], log.session());
    log.limitEdge(name, mapPut('m', 'c'));
    log.limits({ [name]: 1 });
    log.send(mapPut('m', 'a'));
  },
  minSessionTtlMs(log, name) {
    log.limits({ [name]: 2000 });
    log.each([openSession({ ttlMs: 1999 }), openSession({ ttlMs: 2000 })]);
  },
  maxSessionTtlMs: (log, name) => log.limitEdge(name, openSession()),
  maxTtlMs(log, name) {
    log.limitEdge(name, put('k', 'v', { ttlMs: 700 }));
    if (log.level < 3) return;
    log.send(activate());
    log.limitEdge(name, txn([leasePut('k', { ttlMs: 700 })]));
    log.limitEdge(name, call(['context.after', 700, []]));
  },
  maxTxnOps(log, name) {
    const compare = { ...oneKey('a'), target: 'version', operator: 'equal', operand: 0 } as const;
    log.limitEdge(name, txn([get('a'), txn([get('b')], [compare])], [compare], [get('c')]));
    if (log.level < 3) return;
    log.send(activate());
    log.limitEdge(name, call(...times(3, (i) => ['keys.put', `m/${i}`, 'v'] as const)));
    log.limitEdge(name, call(...times(3, () => ['context.after', 1000, []] as const)));
  },
  maxTxnDepth: (log, name) => log.limitEdge(name, txn([txn([], [], [txn([])])])),
  maxTxnDeletes(log, name) {
    fill(log);
    log.limitEdge(name, txn([{ type: 'deleteRange', ...ALL }]));
  },
  maxTxnScanned(log, name) {
    const revision = fill(log);
    log.each([put('k/0', text(200)), put('k/9'), remove('k/9')]);
    const differs = { ...ALL, target: 'value', operator: 'notEqual' } as const;
    log.limitEdge(name, txn([], [{ ...differs, operand: toBytes(text(128)) }]));
    for (const select of [
      { countOnly: true, minModRevision: revision },
      { sortBy: 'value' },
      { sortBy: 'version' },
    ] as const) {
      log.limitEdge(name, txn([selected(ALL, select)]));
    }
    // Whether these ranges count against the limit depends on the level.
    for (const value of [1, 2, 3, 6, 7, 8]) {
      log.limits({ [name]: value });
      log.send(txn([selected(ALL, { countOnly: true })]));
      log.each([txn([range(ALL, { revision })]), txn([selected(ALL, { descending: true }, 1)])]);
    }
    log.limits({ [name]: 100 });
    log.limitEdge(name, txn([{ type: 'deleteRange', ...ALL }]));
  },
  maxTxnReadBytes(log, name) {
    fill(log);
    log.limitEdge(name, txn([get('k/0'), remove('k/1'), put('k/9', text(9)), get('k/9')]));
    log.edge(200, 10_000, (trial, value) => {
      trial.limits({ [name]: value });
      const [, read] = trial.expect('txn', txn([get('k/0'), range(ALL)])).results;
      return read?.type === 'range' && !read.more;
    });
    if (log.level < 3) return;
    log.send(activate());
    log.limitEdge(name, txn([leasePut('k/0', { value: undefined })]));
    log.limitEdge(name, call(['keys.put', 'm/a', 'v'], ['keys.put', 'm/b', 'v']));
    log.limitEdge(name, txn([call(['return', text(20)])]));
  },
  maxLockDelayMs: (log, name) => log.limitEdge(name, lock('l', { delayMs: 700 }), log.session()),
  maxTreeLockMs(log, name) {
    const [a, b] = [log.session(), log.session()];
    log.limits({ [name]: 700 });
    log.send({ type: 'lockTree' }, a);
    for (const afterMs of [699, 1]) {
      log.time += afterMs;
      log.send({ type: 'lockTree' }, b);
    }
  },
  maxWindow(log, name) {
    log.limitEdge(name, put('k'), { session: log.session(), sequence: 9, acknowledged: 2 });
  },
  maxWindowBytes(log, name) {
    const session = log.session();
    fill(log);
    const connect = { type: 'tableConnect', table: 't', key: 'k', edge: 'link' } as const;
    // Each type of result has its own size.
    const commands = [put('k'), put(''), lock('l'), openTable('t'), store('k')];
    const more = [{ ...connect, peer: session }, txn([get('k'), txn([range(ALL)])])];
    const machines = log.level < 3 ? [] : [activate(), call(['position']), txn([call()])];
    for (const [i, command] of [...commands, ...more, ...machines].entries()) {
      log.send(command, { session, sequence: i + 1 });
    }
    log.limitEdge(name, put('k'), { session, sequence: 20 });
    log.limitEdge(name, put('k'), { session, sequence: 21, acknowledged: 3 });
  },
  historyRevisions: history,
  historyMs: history,
  historyBytes: history,
  maxMachineBytes(log, name) {
    log.send(activate());
    log.limitEdge(name, call(['map.set', 'k', { text: 'ä', list: [1, 2.5, true, null] }]));
    log.limitEdge(name, call(['map.set', 7, 1], ['assign', text(30)]));
    log.limitEdge(name, call(['sorted.set', ['a', 1], 'v'], ['sorted.set', 'b', 'v']));
    log.limitEdge(name, call(['context.effect', { to: 'x' }]));
    log.limits({ [name]: 1 });
    log.send(call(['map.delete', 'k']));
  },
  maxMachineResultBytes(log, name) {
    log.send(activate());
    log.limitEdge(name, call(['return', text(20)]));
  },
  maxMachineTimers(log, name) {
    const timer = call(['context.after', 1000, []]);
    log.each([activate(), timer, timer]);
    log.limitEdge(name, timer);
  },
};

function changes(log: Recorder): void {
  const change = (limits: Partial<RegistryLimits>): boolean =>
    log.accepts({ type: 'changeLimits', limits });
  for (const maxKeyBytes of [0, 65_536, 65_535, 5]) change({ maxKeyBytes });
  change({ maxTxnDepth: 33 });
  change({ maxSessionTtlMs: 999 });
  change({ maxSessionTtlMs: 1000 });
  change({ maxMachineTimers: 5 });
  // An operator's change outlasts the same options, but not options that contradict it.
  log.limits({ maxValueBytes: 9 });
  log.each([put(text(5)), put(text(6))]);
  log.checkpoint();
  log.limits({ minSessionTtlMs: 2000 });
  log.send(put(text(6)));
  log.send({ type: 'setLimits', limits: { ...defaultLimits, maxTxnDepth: 33 } });
}

/** The limits that apply until a log sets others. Each rejection names its limit. */
function initial(log: Recorder): void {
  log.each([put(text(1025)), openSession({ label: text(4097) }), openSession({ ttlMs: 1 })]);
  if (log.level < 3) return;
  log.send(activate());
  log.send({ type: 'changeLimits', limits: { maxKeyBytes: 9 } });
}

export const LIMITS: readonly Scenario[] = [
  ...(Object.keys(CASES) as Name[]).map((name) => ({
    name,
    since: CLUSTER_LIMIT_TABLE[name].level,
    write: (log: Recorder) => CASES[name](log, name),
  })),
  { name: 'initial limits', since: 1, write: initial },
  { name: 'changes of limits', since: 1, write: changes },
];
