/**
 * The memory limit. Each command is sent under the limit that is one byte too low for it, and under
 * the one that is just high enough. So one byte more or less in its growth, or in the counted
 * memory of anything stored before it, changes a result.
 */
import { CommandKind, type RegistryCommand, type SessionId } from '../../../src/registry/index.ts';
import {
  activate,
  call,
  get,
  leasePut,
  lock,
  mapPut,
  message,
  oneKey,
  openLease,
} from '../commands.ts';
import { openMap, openSession, openTable, put, putLogin, putRole, putUser } from '../commands.ts';
import { range, readAt, remove, store, text, times, txn, under } from '../commands.ts';
import { PLENTY, type Recorder, type Scenario } from '../recorder.ts';
import type { Step } from '../scripted-machine.ts';

type Item = (name: string, i: number, session: SessionId) => RegistryCommand;

/** A small item of each command that may grow the state. */
const ITEMS: Readonly<Record<string, Item>> = {
  put: (name) => put(name),
  'put with a lock': (name) => put(name, 'v', { lock: true, ephemeral: true, ttlMs: 9000 }),
  lock: (name) => lock(name),
  openSession: (_name, i) => openSession({ label: text(i) }),
  openLease: (_name, i) => openLease(1000 + i, { label: text(i) }),
  openTable: (name) => openTable(name),
  tableStore: (name, _i, peer) => store(name, { connect: { edge: 'link', peer } }),
  tableConnect: (_name, _i, peer) => ({
    type: 'tableConnect',
    table: 't',
    key: 'k',
    edge: 'link',
    peer,
  }),
  openMap: (name) => openMap(name),
  mapPut: (name) => mapPut('m', name),
  txn: (name) => txn([put(name), txn([leasePut(`${name}l`)])], [], [put(name)]),
  increment: (key) => txn([], [], [{ type: 'increment', key, by: 1 }]),
  'leasePut that keeps the value': () => txn([leasePut('k', { value: undefined })]),
  machine: (name) => call(['map.set', name, 1]),
};

function growth(log: Recorder, item: Item): void {
  const session = log.session();
  log.each([openTable('t'), store('k'), openMap('m'), put('k', 'value'), activate()], session);
  log.withoutCheckpoints(() =>
    log.each(
      times(12, (i) => item(`k${i}`, i, session)),
      session,
    ),
  );
  // Where only a share of the limit applies, one edge alone may hide a byte in its rounding.
  for (const i of [12, 13, 14]) log.memoryEdge(item(`k${i}`, i, session), session);
}

function fullOfKeys(log: Recorder): void {
  log.memory(300_000, 300_000);
  log.withoutCheckpoints(() => {
    for (let i = 0; log.accepts(put(`key/${i}`)); i++);
  });
  log.each([remove('key/0'), remove('key/1'), remove('key/2'), remove('key/3'), put('key/0')]);
  log.send({ type: 'setMemoryLimit', limit: undefined });
  log.send(put('key/1'));
}

function counted(log: Recorder): void {
  const session = log.session();
  const user = log.expect('rights', putUser('u')).id;
  const stages = [
    [put('a', text(256)), put('b', text(257)), put('c', text(2000))],
    [put('a'), remove('b'), put('e', 'v', { ttlMs: 1 })],
    [putRole('r'), putLogin(user)],
    [txn([get('a'), txn([range(oneKey('c'))])]), put('')],
  ];
  for (const commands of stages) {
    for (const command of commands) log.send(command, { session, sequence: log.index });
    log.time += 1;
    log.memoryEdge(put('heap'));
    log.edge(1, PLENTY, (trial, totalBytes) => {
      trial.memory(PLENTY, totalBytes);
      return trial.accepts(put('total'));
    });
    log.memory(PLENTY);
  }
  log.send({ type: 'closeSession', session });
  log.memoryEdge(put('heap'));
}

function sessionReserve(log: Recorder): void {
  log.send(txn(times(250, (i) => put(`k${i}`, text(256)))));
  log.send(txn(times(250, (i) => put(`l${i}`, text(256)))));
  log.send(txn(times(250, (i) => put(`m${i}`, text(256)))));
  log.memoryEdge(openSession());
  log.memory(240_000);
  log.each([openLease(9), ...[1200, 1199].map((length) => openSession({ label: text(length) }))]);
}

function lockReserve(log: Recorder): void {
  const session = log.session();
  for (const prefix of 'klm') log.send(txn(times(250, (i) => put(`${prefix}${i}`, text(256)))));
  log.memoryEdge(lock('election'), session);
  log.memoryEdge(txn([put('election', 'v', { ephemeral: true })]), session);
  log.memory(240_000);
  const metadata = new Uint8Array(500);
  log.edge(1000, 1, (trial, length) => trial.accepts({ ...lock(text(length)), metadata }, session));
}

/** Only a transaction that stores nothing but TTLs, in any branch, may use the reserve. */
function ttlReserve(log: Recorder): void {
  log.send(txn(times(100, (i) => put(`k${i}`, text(256)))));
  const expire = { type: 'expire', key: 'k0', ttlMs: 9000 } as const;
  const commands = [
    txn([expire]),
    txn([get('k1'), txn([expire])]),
    txn([leasePut('k0', { value: undefined, lease: undefined, ttlMs: 9000 })]),
    txn([leasePut('k0', { value: undefined, ttlMs: 9000 })]),
    txn([leasePut('k0', { lease: undefined, ttlMs: 9000 })]),
    txn([expire], [], [put('k1')]),
    txn([expire, txn([{ type: 'increment', key: 'n', by: 1 }])]),
  ];
  for (const command of commands) log.memoryEdge(command);
}

function cachedResults(log: Recorder): void {
  const session = log.session();
  log.each([activate(), put('k/a', text(3000)), put('k/b', text(3000))]);
  const next = (trial: Recorder) => ({
    session,
    sequence: trial.index,
    acknowledged: trial.index - 1,
  });
  const edge = (command: RegistryCommand): void => {
    log.edge(1, PLENTY, (trial, heapBytes) => {
      trial.memory(heapBytes);
      return trial.accepts(command, next(trial));
    });
    log.memory(PLENTY);
  };
  // In a small state, a result fits in the free memory. In a large one, it fits in the reserve.
  for (const count of [0, 250]) {
    log.send(txn(times(count, (i) => put(`filler${i}`))));
    for (const read of [get('k/a'), range(under('k'))]) edge(txn([read]));
    edge(call(['return', text(3000)]));
    log.send(txn([range(under('k'))]), next(log));
    const acknowledged = log.index - 2;
    log.edge(1, PLENTY, (trial, heapBytes) => {
      trial.memory(heapBytes);
      return trial.accepts(remove('none'), { session, sequence: acknowledged + 2, acknowledged });
    });
    log.memory(PLENTY);
  }
  log.memory(1);
  log.edge(3000, 1, (trial, length) => trial.accepts(call(['return', text(length)]), next(trial)));
}

/** Finds the memory limit below which a revision is compacted. */
function compactionEdge(log: Recorder, revision: number): void {
  log.edge(PLENTY, 1, (trial, heapBytes) => {
    trial.memory(heapBytes);
    return !trial.accepts(readAt(revision));
  });
  log.memory(PLENTY);
}

function history(log: Recorder): void {
  const overwrite = (): number => times(4, () => log.expect('key', put('k')).revision)[1]!;
  log.memory(PLENTY);
  compactionEdge(log, overwrite());
  // History that is small beside the live keys stays, even though the state is over its limit.
  log.send(txn(times(200, (i) => put(`filler${i}`))));
  compactionEdge(log, overwrite());
  log.limits({ historyRevisions: 1 });
  log.send({ type: 'compact', revision: log.tick().revision, takesOver: true });
  compactionEdge(log, overwrite());
}

const object = (count: number, prefix: string): object =>
  Object.fromEntries(times(count, (i) => [`${prefix}${i}`, i]));

function machines(log: Recorder): void {
  log.send(activate());
  const values = ['text', 1.5, [1, 'a', []], {}, object(16, 'a'), object(17, 'b'), object(2, '')];
  const steps: Step[] = [
    ...values.map((value, i) => ['map.set', i, value] as const),
    ['sorted.set', ['a', 1], { a: 1 }],
    ['assign', { a: 'text' }],
    ['context.effect', { a: 1 }],
    ['context.emit', 'topic', 1],
    ['context.after', 9000, []],
    ['keys.put', 'm/k', 'v'],
    ['map.set', 'shapes', object(500, 'c')],
    ['map.set', 'wide', object(1025, 'd')],
  ];
  for (const step of steps) log.memoryEdge(call(step));
  const id = `${log.index}/0`;
  log.send(call(['context.effect', 1]));
  log.memoryEdge(message(CommandKind.failures, [{ id, attempts: 1, error: '', isLast: true }]));
}

/** A timer's command may use all of the limit, and is postponed if that is too little. */
function timers(log: Recorder): void {
  log.send(activate());
  const puts = times(3, (i) => ['keys.put', `m/${i}`, 'v']);
  for (const failing of [[], [['throw', 'no']]]) {
    log.send(call(['context.after', 1, [...puts, ...failing]]));
    log.edge(1, PLENTY, (trial, heapBytes) => {
      trial.memory(heapBytes);
      trial.tick(1000);
      const { revision } = trial.tick();
      // Nothing happens later if the timer has run, or has become a dead letter.
      trial.memory(1);
      return trial.tick(1000).revision === revision;
    });
    log.memory(PLENTY);
  }
}

function persist(log: Recorder): void {
  const session = log.session();
  log.each([put('small', 'v', { ttlMs: 9000 }), put('large', text(3000))]);
  log.memoryEdge({ type: 'persist', key: 'small' });
  log.edge(1, PLENTY, (trial, heapBytes) => {
    trial.memory(heapBytes);
    const next = { session, sequence: trial.index, acknowledged: trial.index - 1 };
    return trial.accepts({ type: 'persist', key: 'large' }, next);
  });
}

export const MEMORY: readonly Scenario[] = [
  ...Object.entries(ITEMS).map(([name, item]) => ({
    name: `growth of ${name}`,
    since: 4,
    write: (log: Recorder) => growth(log, item),
  })),
  { name: 'memory full of keys', since: 4, write: fullOfKeys },
  { name: 'counted memory', since: 4, write: counted },
  { name: 'memory reserved for sessions', since: 4, write: sessionReserve },
  { name: 'memory for cached results', since: 4, write: cachedResults },
  { name: 'memory for history', since: 4, write: history },
  { name: 'memory of machines', since: 4, write: machines },
  { name: 'memory for timers', since: 4, write: timers },
  { name: 'memory for persist', since: 5, write: persist },
  { name: 'memory reserved for locks', since: 6, write: lockReserve },
  { name: 'memory reserved for TTLs', since: 7, write: ttlReserve },
];
