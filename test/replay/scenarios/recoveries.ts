/** What a recovered cluster does with the locks, keys and runs that its seed has kept. */
import assert from 'node:assert/strict';
import { levelFor } from '../../../src/base/index.ts';
import { ROOT, type FencingToken, type RegistryCommand } from '../../../src/registry/index.ts';
import { grant, lock, mapPut, openLease, openMap, openSession, put } from '../commands.ts';
import { putRole, range, setGuest, txn, under } from '../commands.ts';
import { add, begin, claim, POLICY, sweep } from '../job-commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { addUser } from './permissions.ts';

const TTL_MS = openSession().ttlMs;
const DELAY_MS = 2000;

function breakLock(name: string, token: FencingToken): RegistryCommand {
  return { type: 'breakLock', name, token, reason: 'released' };
}

/** Enables authentication, and returns the login of a user who may only lock `own/`. */
function addLocker(log: Recorder): number {
  addUser(log, 'admin', [ROOT.id]);
  const grants = [grant(under('own'), { verbs: ['lock'] })];
  const [, login] = addUser(log, 'locker', [log.expect('rights', putRole('lock', { grants })).id]);
  log.expect('rights', setGuest([]));
  return login;
}

async function keptEntries(log: Recorder): Promise<void> {
  log.raise(levelFor('keptEntries') - 1);
  const [a, b] = [log.session(), log.session()];
  const lease = log.expect('session', openLease(7)).session;
  const take = (name: string, session = a, delayMs = 0): RegistryCommand =>
    breakLock(name, log.expect('lock', lock(name, { delayMs }), session).token);
  const holder = take('own/queue');
  const waiter = take('own/queue', b);
  const denied = [take('other'), take('own/delayed', a, DELAY_MS), take('own/leased', lease)];
  const login = addLocker(log);
  await log.recover();
  assert.equal(log.accepts(holder, { login }), false);
  log.raise(log.highestLevel);
  for (const command of [...denied, waiter]) assert.equal(log.accepts(command, { login }), false);
  for (const command of [holder, waiter]) assert.equal(log.accepts(command, { login }), true);
  log.send(holder, { login });
}

/** Reads all keys on both sides of each expiry. A second recovery takes place during the hold. */
async function expiry(log: Recorder): Promise<void> {
  const [a, b] = [log.session(), log.session()];
  const locks = [lock('plain'), lock('delayed', { delayMs: DELAY_MS })];
  log.each([...locks, put('locked', 'v', { lock: true })], a);
  log.each([...locks, put('ephemeral', 'v', { ephemeral: true })], b);
  log.each([openMap('m', { prune: true }), mapPut('m', 'k')], b);
  await log.recover();
  log.send(put('by a lost session'), a);
  const recoveredAt = log.time;
  const holdMs = await log.recover();
  const next = log.session();
  log.each(locks, next);
  for (const afterMs of [TTL_MS, TTL_MS + DELAY_MS, holdMs].flatMap((ms) => [ms - 1, ms])) {
    log.tick(recoveredAt + afterMs - log.time);
    log.each([put('locked'), txn([range({ start: '', end: undefined })])], next);
    log.checkpoint();
  }
}

/** A run that is found lost during the hold is suspect, so the only voter does not repeat it. */
async function lostRun(log: Recorder, holdLeftMs: number): Promise<void> {
  const [lost] = begin(log);
  log.send(add());
  claim(log, lost);
  log.tick((await log.recover()) - holdLeftMs);
  const survivor = log.session();
  log.send(sweep([], [`n${survivor}`]));
  log.checkpoint();
  for (const afterMs of [POLICY.lostDelayMs, 299_999, 1]) {
    log.time += afterMs;
    claim(log, survivor);
  }
}

function lostRunBelowLevel(log: Recorder): Promise<void> {
  log.raise(levelFor('isolatedRepeats') - 1);
  return lostRun(log, 1);
}

export const RECOVERIES: readonly Scenario[] = [
  { name: 'permissions for kept entries', since: 6, rises: true, write: keptEntries },
  { name: 'expiry after a recovery', since: 6, write: expiry },
];

export const JOB_RECOVERIES: readonly Scenario[] = [
  { name: 'a lost run during the hold', since: 6, write: (log) => lostRun(log, 1) },
  { name: 'a lost run after the hold', since: 6, write: (log) => lostRun(log, 0) },
  { name: 'a recovery at an earlier level', since: 6, rises: true, write: lostRunBelowLevel },
];
