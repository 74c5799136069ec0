/** Locks and elections on the command line. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, deepEqual, equal, ok, until } from '../checks.mjs';
import { directory, errorOf, holdfast, holdfastFails, start } from './commands.mjs';
import { json } from './shapes.mjs';

/** Ends with 7 when the lock's holder is told what it holds. */
const HOLDER =
  'const { HOLDFAST_LOCK_TOKEN: token, HOLDFAST_LOCK_SESSION: id } = process.env;' +
  'process.exit(token && id && process.env.HOLDFAST_LOCK_NAME === "l/x" ? 7 : 1)';
/** Leads until the observer has seen it, however late that came. */
const LEADER = 'setInterval(() => require("fs").existsSync("seen") && process.exit(3), 50)';

async function locks() {
  const options = '--wait 5s --ttl 8s --delay 1s --metadata me';
  await holdfastFails(7, `lock l/x ${options} -- node -e`, HOLDER);
  const held = await holdfast('lock l/a --ttl 1m --metadata why');
  const [, session, token] = /session=(\d+)[\s\S]*token=(\d+)/.exec(held);
  equal(errorOf(await holdfastFails(1, 'lock l/a --try -w json')).code, 'locked');
  const all = json('locks', await holdfast('locks l/ --limit 5 -w json'));
  ok(JSON.stringify(all).includes('l/a'));
  await holdfast(`put l/a 1 --session ${session} --token ${token}`);
  const stale = `delete l/a --session ${session} --token ${Number(token) + 1} -w json`;
  equal(errorOf(await holdfastFails(1, stale)).code, 'not-held');
  await holdfast(`unlock l/a --session ${session} --token ${token}`);
  const shared = json('lock', await holdfast('lock l/s --shared --ttl 1m -w json'));
  deepEqual([typeof shared.session, typeof shared.token], ['number', 'number']);
  await holdfast('lock l/p --limit 3 --permits 2 --ttl 1m');
  const last = json('lock', await holdfast('lock l/b --ttl 1m -w json'));
  await holdfast(`lock-break l/b --token ${last.token} --reason`, 'a test');
}

async function elections() {
  const observer = start('holdfast', 'elect l/office --observe -w json');
  const leader = start('holdfast', 'elect l/office me --try --ttl 8s -- node -e', LEADER);
  await until('the observer', () => /elected/.test(observer.stdout));
  writeFileSync(join(directory, 'seen'), '');
  equal((await leader.ended).code, 3);
  await until('the vacancy', () => /vacant/.test(observer.stdout));
  observer.child.kill('SIGINT');
  ok((await observer.ended).code !== null);
  const types = json('elect --observe', observer.stdout).map(({ type }) => type);
  ok(types.includes('elected') && types.includes('vacant'), observer.stdout);
}

export async function checkLocks() {
  await check('lock, unlock, locks, lock-break', locks);
  await check('elect', elections);
}
