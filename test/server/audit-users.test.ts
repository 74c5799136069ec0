import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNFILTERED, type Request } from '../../src/protocol/index.ts';
import {
  encodeQuery,
  type Revision,
  type RightsCommand,
  type SessionId,
  type TxnOp,
} from '../../src/registry/index.ts';
import { AuditLog } from '../../src/server/audit/audit-log.ts';
import { encoded, put } from './support/registry.ts';
import { ClosedService } from './support/rights.ts';
import { delivered, TestChannel, type ServiceSetup } from './support/service.ts';

const ANY = 0 as Revision;
const NOTHING = new Uint8Array(0);

/** Guests have all rights, as before an admin closes access. */
function openedService(setup: ServiceSetup = {}): ClosedService {
  const service = new ClosedService(setup);
  service.change({ type: 'setGuest', at: ANY, roles: [1], secret: NOTHING });
  return service;
}

interface Audited {
  readonly service: ClosedService;
  /** The lines of the audit file without time and client. */
  readonly lines: () => unknown[];
}

function audited(): Audited {
  const texts: string[] = [];
  const file = { metrics: [], append: (line: string) => void texts.push(line) };
  const service = openedService({ audit: new AuditLog(file, () => 0) });
  const lines = (): unknown[] =>
    texts.splice(0).map((text) => {
      const { time, client, host, pid, ...line } = JSON.parse(text) as Record<string, unknown>;
      assert.ok(time !== undefined && client !== undefined && host !== undefined && pid);
      return line;
    });
  return { service, lines };
}

function sent(id: number, command: Uint8Array): Request {
  return { type: 'propose', id, timeoutMs: 0, command };
}

test('[WHO-16] log and audit file name the user that a client has logged in as', async () => {
  const { service, lines } = audited();
  const { node, log } = service;
  const login = service.user('ops', [1]);
  log.length = 0;
  const client = new TestChannel(service.service, login);
  client.send(sent(1, put('k', 'v')));
  client.send({ type: 'transfer', id: 2, timeoutMs: 0, to: 'b' });
  node.turn();
  await delivered();
  node.turn();
  await delivered();
  assert.deepEqual(log, [
    'info: the program of this node, user ops asked to transfer leadership to b: done',
  ]);
  const [write, transfer] = lines() as readonly Record<string, unknown>[];
  assert.deepEqual([write?.['user'], write?.['request']], ['ops', 'put']);
  assert.deepEqual([transfer?.['user'], transfer?.['request']], ['ops', 'transfer']);
});

test('[WHO-17] changes of rights are in the log with the names of roles and users', async () => {
  const service = openedService();
  const { node, log } = service;
  log.length = 0;
  const client = service.open();
  let id = 0;
  const change = async (command: RightsCommand): Promise<number> => {
    client.send(sent(++id, encoded(command)));
    node.turn();
    await delivered();
    return service.node.registry.view.rights.records.lastId;
  };
  const grant = { kind: 'keys', verbs: ['read', 'write'], start: 'a/', end: 'a0' } as const;
  const role = { id: 0, name: 'team', powers: ['backup'], auditsReads: false, grants: [grant] };
  const teamRole = await change({ type: 'putRole', at: ANY, role } as RightsCommand);
  const bare = { ...role, id: teamRole, powers: [], grants: [] };
  await change({ type: 'putRole', at: ANY, role: bare });
  await change({ type: 'putRole', at: ANY, role: { ...bare, grants: [grant] } });
  const user = { id: 0, name: 'ann', roles: [teamRole], maxSessions: 0, writesPerSecond: 0 };
  const ann = await change({ type: 'putUser', at: ANY, user });
  await change({ type: 'putUser', at: ANY, user: { ...user, id: ann, roles: [] } });
  await change({ type: 'putUser', at: ANY, user: { ...user, id: ann } });
  const method = { type: 'certificate', name: 'web-1' } as const;
  const login = { id: 0, user: ann, endsAt: 0, method };
  const annsLogin = await change({ type: 'putLogin', at: ANY, login });
  await change({ type: 'dropLogin', at: ANY, id: annsLogin });
  await change({ type: 'dropUser', at: ANY, id: ann });
  await change({ type: 'setGuest', at: ANY, roles: [teamRole], secret: NOTHING });
  await change({ type: 'setGuest', at: ANY, roles: [], secret: NOTHING });
  await change({ type: 'setGuest', at: ANY, roles: [1], secret: NOTHING });
  await change({ type: 'dropRole', at: ANY, id: teamRole });
  const actions = [
    "add role 'team', which may read and write keys that begin with 'a/', " +
      'use the permission backup',
    "let role 'team' do nothing",
    "let role 'team' only read and write keys that begin with 'a/'",
    "add user 'ann' with role 'team'",
    "give user 'ann' no role",
    "give user 'ann' only role 'team'",
    "let user 'ann' log in by certificate 'web-1'",
    `revoke credential ${annsLogin} of user 'ann' by certificate`,
    "remove user 'ann'",
    "enable authentication, and give anonymous clients role 'team'",
    'enable authentication',
    'disable authentication',
    "remove role 'team'",
  ];
  const by = 'info: the program of this node asked to';
  assert.deepEqual(
    log,
    actions.map((action) => `${by} ${action}: done`),
  );
});

test('[WHO-20] some denied requests are in the log, and the number of others', async () => {
  const service = new ClosedService();
  const { node, log, timers } = service;
  const client = service.client('ann', []);
  log.length = 0;
  const query = encodeQuery({ type: 'get', key: 'salary' });
  const ids = [1, 2, 3, 4, 5, 6, 7];
  const get = { type: 'query', timeoutMs: 0, consistency: 'local', query } as const;
  client.send(...ids.map((id) => ({ ...get, id })));
  node.turn();
  await delivered();
  assert.equal(log.length, 5);
  assert.match(
    log[0]!,
    /^warn: denied: get 'salary' by the program of this node, user ann: .*may not/,
  );
  for (const timer of timers) timer();
  assert.equal(log.at(-1), 'warn: 2 more denied requests in the same second');
  const owners = encodeQuery({ type: 'owners', sessions: [1 as SessionId], revisions: [] });
  client.send({ ...get, id: 8, query: owners });
  node.turn();
  await delivered();
  assert.match(log.at(-1)!, /^warn: denied: lookup of session owners by .*"sessions"/);
});

test('[WHO-18] reads are in the audit file under a role that asks for it', async () => {
  const { service, lines } = audited();
  const { node } = service;
  const grant = { kind: 'keys', verbs: ['read'], start: '', end: undefined } as const;
  const read = async (auditsReads: boolean): Promise<unknown[]> => {
    const role = { id: 0, name: `r${auditsReads}`, powers: [], auditsReads, grants: [grant] };
    const made = service.change({ type: 'putRole', at: ANY, role });
    const client = new TestChannel(service.service, service.user(`u${auditsReads}`, [made]));
    const get = encodeQuery({ type: 'get', key: 'salary' });
    const op: TxnOp = { type: 'get', key: 'salary' };
    client.send(
      { type: 'query', id: 1, timeoutMs: 0, consistency: 'local', query: get },
      { type: 'watch', id: 2, start: 'a/', end: 'a0', from: 0, filter: UNFILTERED },
      sent(3, encoded({ type: 'txn', compares: [], success: [op], failure: [] })),
    );
    node.turn();
    await delivered();
    return lines();
  };
  assert.deepEqual(await read(false), []);
  const by = { user: 'utrue', result: 'done' };
  assert.deepEqual(await read(true), [
    { ...by, request: 'watch', ranges: [{ from: 'a/', to: 'a0' }] },
    { ...by, request: 'get', keys: ['salary'] },
    { ...by, request: 'txn', keys: ['salary'], revision: node.registry.view.revision },
  ]);
});
