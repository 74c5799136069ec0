/** Commands identify their caller by a login prefix, which the client's node adds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL, NewerFormatError } from '../../src/base/index.ts';
import {
  decodeCommand,
  decodeResult,
  denialIn,
  encodeCommand,
  encodeBatch,
  commandsInBatch,
  countCommands,
  levelForCommand,
  splitResults,
  useOfCommand,
  withLogin,
  type CommandHeader,
  type RegistryCommand,
  type RegistryResult,
  type SessionId,
} from '../../src/registry/index.ts';
import { bytes, NONE, rejected, resultOf, Rig } from './rig.ts';
import { idOf, keys, RightsRig } from './rights-rig.ts';
import { NOBODY } from './table-rig.ts';

const HEADER: CommandHeader = { session: NOBODY, sequence: 0, acknowledged: 0, node: 'a' };
const OPEN: RegistryCommand = {
  type: 'openSession',
  ttlMs: 10_000,
  label: '',
  metadata: NONE,
  trapExits: false,
};

function put(key: string, text = ''): RegistryCommand {
  const options = { ttlMs: 0, ephemeral: false, lock: false };
  return { type: 'put', key, value: bytes(text), ...options };
}

function encoded(command: RegistryCommand, header: Partial<CommandHeader> = {}): Uint8Array {
  return encodeCommand({ ...HEADER, ...header }, command);
}

function opened(rig: RightsRig, login: number): SessionId {
  return resultOf(rig.do(OPEN, { login }), 'session').session;
}

test('[SM-125] a login stands before the bytes of the command, which stay as they are', () => {
  const command = encoded(put('k', 'text'), { session: 7 as SessionId, sequence: 3 });
  assert.equal(withLogin(0, command), command);
  for (const login of [1, 200, 2 ** 53 - 1]) {
    const whole = withLogin(login, command);
    assert.deepEqual(whole.subarray(-command.length), command);
    assert.deepEqual(decodeCommand(whole).command, decodeCommand(command).command);
    assert.deepEqual(decodeCommand(whole).header, { ...decodeCommand(command).header, login });
    assert.equal(levelForCommand(whole), 3);
  }
  const batch = encodeBatch([command, command]);
  assert.deepEqual(commandsInBatch(withLogin(300, batch)), commandsInBatch(batch));
  assert.equal(commandsInBatch(withLogin(300, command)), undefined);
  assert.equal(countCommands(withLogin(300, batch)), 2);
  assert.equal(countCommands(withLogin(300, command)), 1);
});

test('[SM-125] clients cannot write a login', () => {
  const command = encoded(put('k'));
  const own = withLogin(1, command);
  // The same number, in a header with a node's name.
  const named = Uint8Array.of(7, 0, 0, 0, 1, 97, 31, 1, ...command);
  const longer = Uint8Array.of(7, 0x80, 0, 0, 0, 0, 31, 1, ...command);
  for (const bad of [own, named, longer, encodeBatch([own]), encodeBatch([named])]) {
    assert.equal(useOfCommand(bad), 'refused');
  }
  const rig = new RightsRig();
  rig.closed();
  for (const bad of [named, longer, withLogin(5, own)]) {
    rejected(decodeResult(rig.applyBytes(bad)), 'invalid-command');
  }
  const [part] = splitResults(rig.applyBytes(withLogin(1, encodeBatch([own]))), 1);
  rejected(decodeResult(part!), 'invalid-command');
  assert.equal(rig.get('k'), undefined);
});

test('[SM-125] behind a login, only commands of later releases stop a replica', () => {
  const rig = new RightsRig();
  const later = Uint8Array.from(encoded(put('k')));
  later[0] = 5 + NEWEST_LEVEL;
  assert.throws(() => rig.applyBytes(withLogin(9, later)), NewerFormatError);
  for (const garbage of [Uint8Array.of(255, 255), NONE, Uint8Array.of(5, 0)]) {
    rejected(decodeResult(rig.applyBytes(withLogin(9, garbage))), 'invalid-command');
  }
  rejected(
    decodeResult(rig.applyBytes(withLogin(2 ** 53 - 1, NONE).subarray(0, 9))),
    'invalid-command',
  );
  const old = new Rig();
  rejected(decodeResult(old.applyBytes(withLogin(9, encoded(put('k'))))), 'invalid-command');
});

test('[SM-126] a session belongs to the user who opened it, whatever the login', () => {
  const rig = new RightsRig();
  rig.closed();
  const all = [keys(['read', 'write'], '')];
  const ann = rig.userWith('ann', all);
  const bob = rig.userWith('bob', all);
  const { id } = rig.rights.userNamed('ann')!;
  const other = idOf(rig.putLogin({ user: id, method: { type: 'certificate', name: 'other' } }));
  const session = opened(rig, ann);
  const write = (login: number, sequence = 0): RegistryResult =>
    rig.do(put('k', 'secret'), { login, session, sequence });
  assert.equal(resultOf(write(ann, 1), 'key').revision, rig.machine.view.revision);
  // The cached result contains data, so another user does not get it.
  assert.match(rejected(write(bob, 1), 'session-expired'), /another user/);
  rejected(write(0, 1), 'not-logged-in');
  assert.equal(resultOf(write(other, 1), 'key').revision, rig.machine.view.revision);
  resultOf(write(1, 2), 'key');
  const copy = rig.restored(rig.snapshot());
  assert.ok(copy.snapshot().equals(rig.snapshot()));
});

test('[SM-126] while guests have all rights, any client may act with each session', () => {
  const rig = new RightsRig();
  const login = rig.userWith('ann', []);
  const session = opened(rig, login);
  resultOf(rig.do(put('k'), { session, login: 0 }), 'key');
  resultOf(rig.do(put('k'), { session, login: 999 }), 'key');
});

test('[SM-127] what an ended login asks for is rejected, and done after the next login', () => {
  const rig = new RightsRig();
  rig.closed();
  const ann = rig.userWith('ann', [keys(['write'], '')]);
  const session = opened(rig, ann);
  const method = { type: 'certificate', name: 'next' } as const;
  const next = idOf(rig.putLogin({ id: ann, user: rig.rights.userOf(ann)!, method }));
  const header = { session, sequence: 1 };
  rejected(rig.do(put('k'), { ...header, login: ann }), 'not-logged-in');
  assert.equal(rig.get('k'), undefined);
  resultOf(rig.do(put('k'), { ...header, login: next }), 'key');
});

test('[SM-127] the leader goes on with its own work while guests may do nothing', () => {
  const rig = new RightsRig();
  rig.closed();
  const session = opened(rig, 1);
  resultOf(rig.do({ type: 'expireSessions', sessions: [session] }, { login: 0 }), 'done');
  resultOf(rig.do({ type: 'tick' }, { login: 0 }), 'done');
  rejected(rig.do(OPEN, { login: 0 }), 'not-logged-in');
});

test('[SM-125] batched commands have the login of the whole', () => {
  const rig = new RightsRig();
  rig.closed();
  const ann = rig.userWith('ann', [keys(['write'], '')]);
  const session = opened(rig, ann);
  const whole = encodeBatch([encoded(put('a'), { session }), encoded(put('b'))]);
  const codes = (login: number): (string | undefined)[] =>
    splitResults(rig.applyBytes(withLogin(login, whole)), 2).map((result) => {
      const decoded = decodeResult(result, { command: put('k'), node: 'a' });
      return decoded.type === 'error' ? decoded.code : undefined;
    });
  assert.deepEqual(codes(ann), [undefined, undefined]);
  assert.deepEqual(codes(0), ['not-logged-in', 'not-logged-in']);
  // One error for the whole batch, so that the client logs in again and retries it.
  idOf(rig.do({ type: 'dropLogin', at: rig.rights.at, id: ann }));
  assert.equal(denialIn(rig.applyBytes(withLogin(ann, whole)))?.code, 'not-logged-in');
});

test('[SM-128] a right holds until the change that revokes it; rejections are kept', () => {
  const rig = new RightsRig();
  rig.closed();
  const role = idOf(rig.putRole({ name: 'writer', grants: [keys(['write'], 'a', 'b')] }));
  const ann = rig.userIn('ann', role);
  const session = opened(rig, ann);
  const header = { session, login: ann };
  resultOf(rig.do(put('a'), { ...header, sequence: 1 }), 'key');
  assert.match(
    rejected(rig.do(put('b'), { ...header, sequence: 2 }), 'denied'),
    /"ann".*write.*"b"/,
  );
  idOf(rig.putRole({ id: role, name: 'writer', grants: [keys(['write'], 'b', 'c')] }));
  const { revision } = rig.machine.view;
  rejected(rig.do(put('a'), header), 'denied');
  rejected(rig.do(put('b'), { ...header, sequence: 2 }), 'denied');
  assert.equal(rig.machine.view.revision, revision);
  resultOf(rig.do(put('b'), { ...header, sequence: 3 }), 'key');
});
