import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConnectionId, RegistryCommand, TxnCommand, TxnOp } from '../../src/registry/index.ts';
import { bytes, NONE, rejected, resultOf, Rig } from './rig.ts';
import { NOBODY, TableRig } from './table-rig.ts';

/** An open table `t` with an entry `k`. */
function furnished(limits = {}): TableRig {
  const rig = new TableRig(limits);
  rig.openTable();
  rig.store('k', 'v');
  return rig;
}

function txn(op: TxnOp): TxnCommand {
  return { type: 'txn', compares: [], success: [op], failure: [] };
}

test('[TABLE-13] no client command writes a reserved key, or locks one', () => {
  const rig = furnished();
  const session = rig.session();
  for (const key of ['\0', '\0tt\0k', '\0anything', `\0/${'0'.repeat(16)}`]) {
    const put = { type: 'put', key, value: NONE, ttlMs: 0, ephemeral: false } as const;
    const results = [
      rig.put(key, 'v'),
      rig.put(key, 'v', { lock: true, by: session }),
      rig.delete(key),
      rig.persist(key),
      rig.lock(key, session),
      rig.unlock(key, session, 1 as never),
      rig.do({ type: 'breakLock', name: key, token: 1 as never, reason: '' }),
      rig.do(txn(put)),
      rig.do(txn({ type: 'increment', key, by: 1 })),
      rig.do(txn({ type: 'delete', key })),
      rig.do(txn(txn(put))),
    ];
    for (const result of results) assert.match(rejected(result, 'invalid-key'), /reserved: .*zero/);
  }
  assert.deepEqual(rig.entries(), [['k', 'v']]);
});

test('[TABLE-13] deleting a range skips reserved keys', () => {
  const rig = furnished();
  rig.put('a', '');
  const result = rig.do(txn({ type: 'deleteRange', start: '', end: undefined }));
  assert.deepEqual(resultOf(result, 'txn').results, [{ type: 'deleteRange', deleted: 1 }]);
  assert.deepEqual(rig.entries(), [['k', 'v']]);
});

test('[TABLE-13] the key of an entry may look like a place in a lock queue', () => {
  const rig = new TableRig();
  const session = rig.session();
  rig.openTable();
  rig.store(`job/${session.toString(16).padStart(16, '0')}`, 'v', 'link', session);
  rig.store('job', 'v');
  assert.deepEqual(rig.ask({ type: 'locks', start: '', end: undefined, limit: 0 }), {
    type: 'locks',
    revision: rig.machine.view.revision,
    time: rig.time,
    locks: [],
    more: false,
  });
  // At an earlier revision there is no lock of that name either.
  const { revision } = rig.machine.view;
  rig.put('other', '');
  for (const { lock } of rig.list('', revision)) assert.equal(lock, undefined);
  rig.close(session);
  assert.deepEqual(rig.keysIn(), ['job']);
});

test('[TABLE-12] bad names, keys, values and absent tables are rejected with the rule', () => {
  const rig = furnished({ maxKeyBytes: 3, maxValueBytes: 2 });
  const session = rig.session();
  for (const table of ['', 'a\0b', 'x'.repeat(256)]) {
    for (const result of [
      rig.openTable(table),
      rig.dropTable(table),
      rig.erase('k', NOBODY, table),
    ]) {
      assert.match(
        rejected(result, 'invalid-argument'),
        /name has 1 to 255 bytes, none of them zero/,
      );
    }
  }
  resultOf(rig.openTable('x'.repeat(255)), 'table');
  const ref = { table: 'none', key: 'k' };
  const onAbsent: RegistryCommand[] = [
    { type: 'dropTable', table: 'none' },
    { type: 'tableStore', ...ref, value: NONE, connect: undefined },
    { type: 'tableErase', ...ref },
    { type: 'tableConnect', ...ref, edge: 'link', peer: session },
    { type: 'tableDisconnect', ...ref, peer: session, connection: 1 as ConnectionId },
    { type: 'tableDisconnectAll', ...ref, peer: session },
  ];
  for (const command of onAbsent) {
    assert.match(rejected(rig.do(command), 'no-such-table'), /no table "none"/);
  }
  rejected(rig.store('', 'v'), 'invalid-key');
  assert.match(rejected(rig.store('1234', 'v'), 'too-large'), /limit is 3 \(maxKeyBytes\)/);
  assert.match(rejected(rig.store('l', '123'), 'too-large'), /limit is 2 \(maxValueBytes\)/);
  assert.deepEqual(rig.entries(), [['k', 'v']]);
});

test('[TABLE-12] edges and notices of a session are bounded, together', () => {
  const rig = furnished({ maxSessionEdges: 3 });
  const [one, two] = [rig.session(), rig.session()];
  const first = rig.connect('monitor', one, 'k');
  const second = rig.connect('backward_link', one, 'k');
  const third = rig.connect('monitor', one, 'none');
  const full = /session \d+ has 3 edges .* limit is 3 \(maxSessionEdges\)/;
  assert.match(rejected(rig.tryConnect('monitor', one, 'k'), 'overloaded'), full);
  assert.match(rejected(rig.tryConnect('monitor', one, 'none'), 'overloaded'), full);
  assert.match(rejected(rig.store('l', 'v', 'link', one), 'overloaded'), full);
  assert.deepEqual(rig.keysIn(), ['k']);
  // Other sessions still have capacity for edges, and a restored copy counts the same.
  rig.connect('monitor', two, 'k');
  const copy = rig.restored(rig.snapshot());
  const again = { type: 'tableConnect', table: 't', key: 'k', edge: 'monitor', peer: one } as const;
  rejected(copy.do(again), 'overloaded');
  rig.acknowledge(one, [third]);
  rig.disconnect(second, one, 'k');
  rig.connect('monitor', one, 'k');
  rig.connect('monitor', one, 'k');
  rejected(rig.tryConnect('monitor', one, 'k'), 'overloaded');
  rig.erase('k');
  assert.equal(rig.notices(one).length, 3, 'as many notices as there were edges');
  assert.equal(rig.notices(one)[0]!.connection, first);
  assert.match(rejected(rig.acknowledge(one, [1, 2, 3, 4] as never[]), 'too-large'), /maxSession/);
});

test('[TABLE-12] entries and edges of a table are bounded, together', () => {
  const rig = furnished({ maxTableRecords: 3 });
  const session = rig.session();
  rig.openTable('u');
  rig.connect('monitor', session, 'k');
  const full = /table "t" has 2 entries and edges: the limit is 3 \(maxTableRecords\)/;
  assert.match(rejected(rig.store('l', 'v', 'link', session), 'overloaded'), full);
  rig.store('l', 'v');
  rejected(rig.store('m', 'v'), 'overloaded');
  rejected(rig.tryConnect('monitor', session, 'k'), 'overloaded');
  assert.equal(resultOf(rig.store('l', 'w'), 'stored').stored, false, 'what is there is told');
  rig.store('l', 'v', 'link', session, 'u');
  rig.erase('k');
  rig.store('m', 'v', 'link', session);
  rejected(rig.store('n', 'v'), 'overloaded');
});

test('[TABLE-11] the retry of a table command gets the first result', () => {
  const rig = new Rig();
  const session = rig.open();
  rig.do({ type: 'openTable', table: 't', linked: false });
  const edge = { edge: 'monitor', peer: session } as const;
  const store: RegistryCommand = {
    type: 'tableStore',
    table: 't',
    key: 'k',
    value: bytes('v'),
    connect: edge,
  };
  const connect: RegistryCommand = { type: 'tableConnect', table: 't', key: 'k', ...edge };
  const results = [store, connect].map((command, i) => {
    return rig.do(command, { session, sequence: i + 1 });
  });
  const { revision } = rig.machine.view;
  const copy = rig.restored(rig.snapshot());
  for (const one of [rig, copy]) {
    [store, connect].forEach((command, i) => {
      assert.deepEqual(one.do(command, { session, sequence: i + 1 }), results[i]);
    });
    assert.equal(one.machine.view.revision, revision);
  }
});
