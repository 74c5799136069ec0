/** Permissions that depend on the state or on the parts of a command, and the texts of denials. */
import {
  leaseWith,
  ROOT,
  type FencingToken,
  type KeyRange,
  type RegistryCommand,
  type Revision,
  type SessionId,
} from '../../../src/registry/index.ts';
import * as schema from '../../../src/registry/schema/index.ts';
import { fence, grant, leasePut, lock, oneKey, openLease, openMap } from '../commands.ts';
import { openTable, put, putRole, range, setGuest } from '../commands.ts';
import { store, txn, under } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { addUser } from './permissions.ts';

const KINDS = ['keys', 'maps', 'tables', 'machines'] as const;

/** Adds a user for each verb, with adjacent and overlapping grants, and returns their logins. */
function addUsers(log: Recorder): number[] {
  const granted = [
    { start: 'a', end: 'g' },
    { start: 'g', end: 'n' },
    { start: 'k', end: 'u' },
    { start: 'l', end: 'm' },
    { start: 'w', end: undefined },
  ];
  // Guests may lose their permissions only once an admin exists.
  addUser(log, 'admin', [ROOT.id]);
  return (['read', 'write', 'lock'] as const).map((verb) => {
    const grants = KINDS.flatMap((kind) =>
      granted.map((one) => grant(one, { kind, verbs: [verb] })),
    );
    const role = log.expect('rights', putRole(verb, { grants })).id;
    return addUser(log, verb, [role])[1];
  });
}

/** Ranges of clients' keys, and of each kind of reserved key. */
function ranges(level: number, sessions: readonly SessionId[]): KeyRange[] {
  const reserved = ['m', 'v'].flatMap((name) => [
    schema.mapKey(name),
    schema.tableKey(name),
    schema.timerKey(name, '1'),
    // Releases differ for these keys at level 3; see README.md.
    ...(level >= 4 ? [schema.deadLetterKey(name, '1')] : []),
  ]);
  const kind = schema.mapKey('');
  const notices = sessions.map((session) => schema.noticeKey(session, 1 as never));
  const places = ['l', 'v'].map(
    (name) => schema.QUEUE_KEY_PREFIX + schema.queueKey(name, sessions[0]!),
  );
  return [
    ...['', '\x01', 'b', 'v', 'x'].flatMap((start) =>
      ['', 'c', 't', 'z', undefined].map((end) => ({ start, end })),
    ),
    ...[...reserved, ...notices, ...places, '\0', '\0~'].map((key) => oneKey(key)),
    ...['m\x01', 'n', 'z'].map((end) => ({ start: `${kind}m`, end: kind + end })),
    { start: kind, end: 'a' },
    { start: `${kind}m`, end: `\0${String.fromCharCode(kind.charCodeAt(1) + 1)}` },
    { start: places[0]!, end: places[1]! },
    { start: notices[0]!, end: notices[1]! },
    under('v'),
  ];
}

function reads(log: Recorder): void {
  const [reader, writer] = addUsers(log);
  const sessions = [log.session({ login: reader! }), log.session(), 999 as SessionId];
  log.expect('rights', setGuest([]));
  log.withoutCheckpoints(() => {
    for (const keys of ranges(log.level, sessions)) {
      log.send(txn([range(keys, { keysOnly: true, limit: 1 })]), { login: reader! });
      log.send(txn([{ type: 'deleteRange', ...keys }]), { login: writer! });
    }
  });
}

function unlock(name: string, session: SessionId, token: number): RegistryCommand {
  return { type: 'unlock', name, session, token: token as FencingToken };
}

function parts(log: Recorder): void {
  const logins = addUsers(log);
  const [other, ended] = [log.session(), log.session()];
  const held = log.expect('lock', lock('l'), other).token;
  const delayed = log.expect('lock', lock('k', { delayMs: 1000 }), ended).token;
  log.each([{ type: 'expireSessions', sessions: [ended] }, openLease(7), put('p')]);
  log.each([openMap('m'), openTable('t')], other);
  const sessions = logins.map((login) => log.session({ login }));
  const tokens = sessions.map((session) => log.expect('lock', lock('v'), session).token);
  log.expect('rights', setGuest([]));
  const compare = fence('l', other, held);
  for (const [i, login] of logins.entries()) {
    const session = sessions[i]!;
    const commands: RegistryCommand[] = [
      txn([txn([put('v')])]),
      txn([], [], [txn([], [{ ...compare, ...oneKey('v') }])]),
      ...[compare, fence('v', other, held), fence('l', other, 0)].map((one) => txn([], [one])),
      txn([], [{ ...compare, operator: 'greater' }]),
      txn([], [{ ...compare, end: 'm' }]),
      ...[{ value: undefined }, { lease: undefined }, { lease: leaseWith(7) }].map((more) =>
        txn([leasePut('p', more)]),
      ),
      openMap('m'),
      openMap('new'),
      openMap('gone', { created: 1 as Revision }),
      store('k', { connect: { edge: 'monitor', peer: other } }),
      unlock('l', other, held),
      unlock('k', ended, delayed),
      unlock('k', ended, 1),
      unlock('v', session, 1),
      unlock('v', session, tokens[i]!),
    ];
    log.withoutCheckpoints(() => log.each(commands, { login, session }));
  }
}

export const DENIALS: readonly Scenario[] = [
  { name: 'permissions for ranges', since: 3, write: reads },
  { name: 'permissions for parts of commands', since: 3, write: parts },
];
