/** Sessions of guests pass to a user. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GUEST, type SessionId } from '../../src/registry/index.ts';
import { NONE, rejected, resultOf } from './rig.ts';
import { keys, RightsRig } from './rights-rig.ts';

function open(rig: RightsRig, login: number): SessionId {
  const asked = { ttlMs: 10_000, label: '', metadata: NONE, trapExits: false };
  return resultOf(rig.do({ type: 'openSession', ...asked }, { login }), 'session').session;
}

test('[SM-154] a claim takes sessions of guests, and none of another user', () => {
  const rig = new RightsRig();
  const [ada, ben] = ['ada', 'ben'].map((name) => rig.userWith(name, [keys(['write'], 'k')]));
  const sessions = [open(rig, GUEST), open(rig, ben!), 999 as SessionId];
  resultOf(
    rig.do({ type: 'claimSessions', opened: [], renewed: sessions }, { login: ada! }),
    'done',
  );
  resultOf(
    rig.do({ type: 'claimSessions', opened: [], renewed: sessions }, { login: ben! }),
    'done',
  );
  rig.closed();
  for (const replica of [rig.restored(rig.snapshot()), rig]) {
    const close = (session: SessionId): ReturnType<RightsRig['do']> =>
      replica.do({ type: 'closeSession', session }, { login: ada! });
    assert.equal(replica.machine.view.sessions.ownedBy(GUEST), 0);
    rejected(close(sessions[1]!), 'denied');
    resultOf(close(sessions[0]!), 'done');
  }
});

test('[SM-154] a snapshot that was cut before a claim does not show it', () => {
  const rig = new RightsRig();
  const login = rig.userWith('ada', []);
  const sessions = [open(rig, GUEST)];
  const before = rig.snapshot();
  const cut = rig.machine.snapshotChunks();
  rig.do({ type: 'claimSessions', opened: [], renewed: sessions }, { login });
  assert.ok(Buffer.concat([...cut]).equals(before));
  assert.ok(!rig.snapshot().equals(before));
});

test('[SM-154] once access is closed, a user claims only the sessions that it has opened', () => {
  const rig = new RightsRig();
  const login = rig.userWith('ada', []);
  const [opened, renewed] = [open(rig, GUEST), open(rig, GUEST)];
  rig.closed();
  rig.do({ type: 'claimSessions', opened: [opened], renewed: [renewed] }, { login });
  assert.equal(rig.machine.view.sessions.get(opened)?.owner, rig.rights.userOf(login));
  assert.equal(rig.machine.view.sessions.get(renewed)?.owner, GUEST);
});
