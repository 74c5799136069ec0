/** The rules that depend on the type of a command, and clusters whose level rises. */
import { CommandKind, queueKey, ROOT, type SessionId } from '../../../src/registry/index.ts';
import {
  activate,
  call,
  DATE,
  get,
  lock,
  mapPut,
  message,
  openLease,
  openMap,
} from '../commands.ts';
import {
  openTable,
  put,
  putLogin,
  putUser,
  range,
  remove,
  store,
  times,
  txn,
} from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { oneOfEach } from './samples.ts';

/** The revision after each command shows how many expired keys were deleted before it. */
function eachCommand(log: Recorder): void {
  const session = log.session();
  log.send(activate());
  for (const command of oneOfEach(log, session)) {
    log.send(txn(times(18, (i) => put(`e${i}`, '', { ttlMs: 1 }))));
    log.time += 1;
    log.send(command, session);
    log.tick();
  }
}

/** Stores a little of everything that the current level has, and leaves it for the next. */
function useLevel(log: Recorder, sessions: readonly [SessionId, SessionId]): void {
  const [a, b] = sessions;
  const name = `level ${log.level}`;
  log.each([lock(name, { delayMs: 50 }), lock(`shared ${name}`, { mode: 'shared' })], a);
  log.each([lock(name), lock(`shared ${name}`, { mode: 'shared' }), lock('level 1')], b);
  log.each([openTable('t'), store(name, { connect: { edge: 'link', peer: a } })]);
  log.each([openMap('m'), mapPut('m', name), put(name, 'v', { ephemeral: true })], a);
  log.each([put(`ttl ${name}`, 'v', { ttlMs: 150 }), put('gone'), remove('gone')]);
  log.each([put(queueKey('free', a)), txn([get(queueKey('level 1', a))])]);
  // A rejection that was cached at an earlier level is returned as it was.
  for (let sequence = 1; sequence <= log.level; sequence++) {
    log.send(put('k', 'v', { ttlMs: -1 }), { session: a, sequence });
  }
  if (log.level >= 3) useMachinesAndUsers(log, name);
  log.tick(100);
  log.checkpoint();
}

function useMachinesAndUsers(log: Recorder, name: string): void {
  log.note(DATE + log.time);
  const user = log.expect('rights', putUser(name, { roles: [ROOT.id] })).id;
  log.each([putLogin(user, log.time + 9000), openLease(100 + log.level), activate()]);
  log.send(call(['context.effect', name], ['context.after', 150, [['throw', 'late']]]));
  if (log.highestLevel < 4) return;
  // Code that uses these needs a release of level 4, but its cluster may still be at level 3.
  log.each([call(['context.at', DATE, []]), call(['context.schedule', 's', '@daily', []])]);
  log.each([call(['random'], ['origin']), call(['internal']), message(CommandKind.discard, [])]);
}

function rise(log: Recorder, levels: readonly number[]): void {
  const sessions = [log.session(), log.session()] as const;
  useLevel(log, sessions);
  for (const level of levels) {
    log.raise(level);
    log.checkpoint();
    // A node announces the level again after a restart.
    log.raise(level);
    useLevel(log, sessions);
  }
  log.send({ type: 'expireSessions', sessions: [sessions[0]] });
  log.tick(200);
  log.send(txn([range({ start: '', end: undefined })]));
}

export const UPGRADES: readonly Scenario[] = [
  { name: 'each command after expiry', since: 1, write: eachCommand },
  {
    name: 'rising level by level',
    since: 2,
    rises: true,
    write: (log) =>
      rise(
        log,
        times(log.highestLevel - 1, (i) => i + 2),
      ),
  },
  { name: 'rising at once', since: 3, rises: true, write: (log) => rise(log, [log.highestLevel]) },
];
