/** Tables and maps. */
import { EDGE_TYPES, type Revision, type SessionId } from '../../../src/registry/index.ts';
import { ANY, mapPut, openMap, openSession, openTable, put, store, text } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';

function tables(log: Recorder): void {
  const [a, b] = [log.session(), log.session()];
  log.each([store('k'), openTable('t', true), openTable('t'), openTable('t')]);
  log.each(['', 'a\0b', text(255), text(256)].map((name) => openTable(name)));
  log.each([store('k'), store('k'), store('')]);
  const entry = { table: 't', key: 'k' };
  const connect = { type: 'tableConnect', ...entry, edge: 'monitor', peer: a } as const;
  for (const peer of [0, 999] as SessionId[]) log.send({ ...connect, peer });
  const connection = log.expect('connections', connect).connections[0]!;
  const disconnect = { type: 'tableDisconnect', ...entry, peer: a, connection } as const;
  log.each([{ ...disconnect, peer: b }, disconnect, disconnect]);
  log.each([connect, connect, { ...connect, peer: b }]);
  log.send({ type: 'tableDisconnectAll', ...entry, peer: a });
  const { connections } = log.expect('connections', { ...connect, key: 'absent' });
  log.checkpoint();
  log.send({ type: 'acknowledgeNotices', session: a, connections: [...connections, connection] });
  log.each([
    { type: 'dropTable', table: 't' },
    { type: 'dropTable', table: 't' },
  ]);
  log.each([openTable('t', true), store('k', { connect: { edge: 'link', peer: b } })], a);
  log.send({ type: 'closeSession', session: a });
}

function edges(log: Recorder): void {
  log.send(openTable('t'));
  for (const edge of EDGE_TYPES) {
    for (const trapExits of [true, false]) {
      const peer = log.expect('session', openSession({ trapExits })).session;
      const connect = { edge, peer };
      const [erased, left] = [`erased ${peer}`, `left ${peer}`];
      log.send(put(`of ${peer}`, 'v', { ephemeral: true }), peer);
      log.each([store(erased, { connect }), store(left, { connect })]);
      log.send({ type: 'tableErase', table: 't', key: erased }, peer);
      log.checkpoint();
      log.send({ type: 'expireSessions', sessions: [peer] });
      log.each([store(left), store(erased, { connect })]);
    }
  }
}

function maps(log: Recorder): void {
  const [a, b] = [log.session(), log.session()];
  const map = { map: 'm', created: ANY };
  log.each([openMap('m'), mapPut('m', 'k'), { type: 'detachMap', ...map }, openMap('')]);
  const { created } = log.expect('map', openMap('m'), a);
  log.each([openMap('m', { created }), openMap('m', { created: (created + 1) as Revision })], b);
  log.each([openMap('m', { prune: true }), openMap('m', { persist: false })], b);
  log.each([mapPut('m', 'k'), mapPut('m', 'k', 'w'), mapPut('m', ''), mapPut('m', 'other')]);
  for (const key of ['k', 'k', '']) log.send({ type: 'mapRemove', ...map, key });
  log.each(
    [
      { type: 'detachMap', ...map },
      { type: 'detachMap', ...map },
    ],
    a,
  );
  log.each([
    { type: 'dropMap', ...map },
    { type: 'dropMap', ...map },
  ]);
  for (const session of [a, b]) {
    log.each([openMap('p', { persist: false, prune: true }), mapPut('p', `k${session}`)], session);
  }
  log.each([mapPut('p', 'k'), { type: 'closeSession', session: a }]);
  log.checkpoint();
  log.each([{ type: 'detachMap', map: 'p', created: ANY }, mapPut('p', 'k')], b);
}

export const COLLECTIONS: readonly Scenario[] = [
  { name: 'tables', since: 1, write: tables },
  { name: 'edges of tables', since: 1, write: edges },
  { name: 'maps', since: 1, write: maps },
];
