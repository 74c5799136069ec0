/** Commands that open their session. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import {
  BARE_HEADER,
  decodeResult,
  encodeBatch,
  encodeCommand,
  GUEST,
  NODE,
  openedIn,
  splitResults,
  TICKET_ID_BYTES,
  type CommandHeader,
  type Opening,
  type RegistryCommand,
  type RegistryResult,
  type SessionId,
} from '../../src/registry/index.ts';
import { TICKETS_PER_GENERATION } from '../../src/registry/store/tickets.ts';
import { bytes, NONE, rejected, resultOf, Rig } from './rig.ts';
import { keys, RightsRig } from './rights-rig.ts';

const PUT = {
  type: 'put',
  key: 'k',
  value: bytes('v'),
  ttlMs: 0,
  ephemeral: false,
  lock: false,
} as const;
let tickets = 0;

function openingAt(revision: number, isForLock = false): Opening {
  const ticket = { id: String(++tickets).padStart(TICKET_ID_BYTES), revision, isForLock };
  return { ticket, request: { ttlMs: 10_000, label: '', metadata: NONE, trapExits: false } };
}

function send(
  rig: Rig,
  header: Partial<CommandHeader>,
  command: RegistryCommand = PUT,
): { session: SessionId | undefined; result: RegistryResult } {
  const payload = rig.applyBytes(encodeCommand({ ...BARE_HEADER, ...header }, command));
  return { session: openedIn(payload), result: decodeResult(payload, { command, node: '' }) };
}

function churn(rig: Rig, count: number, isForLock: boolean): void {
  for (let i = 0; i < count; i++) {
    const opening = openingAt(rig.machine.view.revision, isForLock);
    const { session, result } = send(rig, { opening }, { ...PUT, key: 'other' });
    assert.equal(result.type, 'key');
    rig.close(session!);
  }
}

test('[SESS-521] a retry gets the same session and result, also from a snapshot', () => {
  const rig = new RightsRig();
  const opening = openingAt(0);
  const first = send(rig, { opening });
  assert.equal(first.session, rig.index);
  for (const replica of [rig.restored(rig.snapshot()), rig]) {
    const { session, result } = send(replica, { opening });
    assert.equal(session, first.session);
    assert.equal(resultOf(result, 'key').revision, resultOf(first.result, 'key').revision);
    replica.do({ type: 'delete', key: 'k' }, { session, sequence: 2, acknowledged: 1 });
    rejected(send(replica, { opening }).result, 'sequence-too-old');
    assert.deepEqual([replica.get('k'), replica.stats().sessions], [undefined, 1]);
  }
});

for (const end of ['closed', 'expired'] as const) {
  test(`[SESS-521] a duplicate does nothing after its session has ${end}`, () => {
    const rig = new RightsRig();
    const opening = openingAt(0);
    const session = send(rig, { opening }).session!;
    if (end === 'closed') rig.close(session);
    else rig.do({ type: 'expireSessions', sessions: [session] });
    for (const replica of [rig.restored(rig.snapshot()), rig]) {
      rejected(send(replica, { opening }).result, 'session-expired');
      assert.deepEqual([replica.get('k')?.version, replica.stats().sessions], [1, 0]);
    }
  });
}

test('[SESS-521] replicas forget the same tickets, and execute none of them again', () => {
  const rig = new RightsRig();
  const opening = openingAt(rig.machine.view.revision, true);
  rig.close(send(rig, { opening }).session!);
  churn(rig, 1.5 * TICKETS_PER_GENERATION, true);
  const [restored, next] = [rig.restored(rig.snapshot()), tickets];
  for (const replica of [restored, rig]) {
    tickets = next;
    churn(replica, TICKETS_PER_GENERATION / 2, true);
  }
  for (const replica of [restored.restored(restored.snapshot()), rig]) {
    const { session, result } = send(replica, { opening });
    rejected(result, 'sequence-too-old');
    assert.deepEqual([session, replica.get('k')?.version], [replica.index, 1]);
    // The tickets of locks do not push out those of writes.
    resultOf(send(replica, { opening: openingAt(0) }).result, 'key');
  }
});

test('[SESS-521] a command whose session was rejected is not executed later', () => {
  const rig = new RightsRig();
  rig.do({ type: 'changeLimits', limits: { maxSessions: 1 } });
  const [other, opening] = [rig.open(), openingAt(0)];
  rejected(send(rig, { opening }).result, 'overloaded');
  rig.close(other);
  rejected(send(rig, { opening }).result, 'session-expired');
  assert.equal(rig.get('k'), undefined);
});

test('[SESS-522] an opening command waits for its predecessor', () => {
  const rig = new RightsRig();
  const header = { opening: openingAt(0), after: { session: rig.open(), sequence: 1 } };
  rejected(send(rig, header).result, 'overloaded');
  assert.equal(rig.stats().sessions, 1);
  rig.do(PUT, header.after);
  assert.equal(resultOf(send(rig, header).result, 'key').view.record?.version, 2);
});

test('[SESS-523] an opening command is authorized, and its session belongs to its user', () => {
  const rig = new RightsRig();
  const [ada, ben] = [rig.userWith('ada', [keys(['read', 'write'], 'k')]), rig.userWith('ben', [])];
  rig.closed();
  const opening = openingAt(0);
  rejected(send(rig, { opening, login: GUEST }).result, 'not-logged-in');
  const first = send(rig, { opening, login: ada });
  resultOf(first.result, 'key');
  assert.equal(rig.machine.view.sessions.get(first.session!)?.owner, rig.rights.userOf(ada));
  const other = send(rig, { opening, login: ben });
  rejected(other.result, 'session-expired');
  assert.equal(other.session, undefined);
  rejected(send(rig, { opening: openingAt(0), login: ben }).result, 'denied');
  assert.equal(resultOf(rig.do(PUT, { login: NODE }), 'key').view.record?.version, 2);
});

test('[SESS-523] an opening is rejected where it does not belong', () => {
  const rig = new Rig();
  const opening = openingAt(0);
  rig.raise({ level: levelFor('openingCommands') - 1 });
  rejected(send(rig, { opening }).result, 'invalid-command');
  rig.raise();
  const batch = encodeBatch([encodeCommand({ ...BARE_HEADER, opening }, PUT)]);
  rejected(decodeResult(splitResults(rig.applyBytes(batch), 1)[0]!), 'invalid-command');
  rejected(
    send(rig, { opening }, { type: 'openSession', ...opening.request }).result,
    'invalid-command',
  );
  const short = { ...opening, ticket: { ...opening.ticket, id: 'x' } };
  rejected(send(rig, { opening: short }).result, 'invalid-command');
  assert.equal(rig.stats().sessions, 0);
  rejected(send(rig, { opening, session: rig.open() }).result, 'invalid-argument');
  rejected(send(rig, { opening: openingAt(1e9) }).result, 'sequence-too-old');
  assert.equal(rig.get('k'), undefined);
});
