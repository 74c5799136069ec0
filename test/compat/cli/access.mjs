/** Commands for users, roles and quotas, for sessions and machines, and for diagnosis. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineStateMachine, Holdfast, MemoryLogStore } from 'holdfast';
import { makeCertificates } from '../certificates.mjs';
import { check, equal, finish, match, ok, until } from '../checks.mjs';
import * as commands from './commands.mjs';
import { json, recordShapes } from './shapes.mjs';

const { directory, errorOf, holdfast, holdfastFails, holdfastReading, peers, start } = commands;
const OPS = '--user ops --password-file ops.txt';

const write = (file, text) => writeFileSync(join(directory, file), text, { mode: 0o600 });
/** Runs a command with JSON output, whose fields are compared under `name`. */
const shown = async (name, more = '') => json(name, await holdfast(`${name}${more} -w json`));

async function roles() {
  await holdfast('role add team --audit-reads');
  await holdfast('role grant team write team/');
  await holdfast('role grant team read flags --kind maps --key');
  await holdfast('role grant team sessions');
  match(JSON.stringify(await shown('role list')), /flags/);
  await holdfast('role revoke team read flags --kind maps --key');
  await holdfast('role add guests');
}

async function users() {
  write('ops.txt', 'the password of ops\n');
  await holdfast('user add ops --role root --password-file ops.txt');
  await holdfast('user add ada --no-password --max-sessions 9 --writes-per-second 1000');
  await holdfast('user add gone --certificate gone.example');
  await holdfastReading('the password of ada\n', 'user password ada --password-file -');
  await holdfast('user certificate ada ada.example');
  await holdfast('user limit ada --max-sessions none --writes-per-second 2000');
  await holdfast('user grant ada team');
  match(JSON.stringify(await shown('user list')), /ada\.example/);
  await holdfast('user remove gone');
}

async function quotas() {
  await holdfast('quota set few/ --keys 1 --bytes 1000');
  await holdfast('put few/a 1');
  equal(errorOf(await holdfastFails(1, 'put few/b 1 -w json')).code, 'state-full');
  match(JSON.stringify(await shown('quota list')), /few\//);
  await holdfast('quota remove few/');
}

async function closedAccess() {
  const { token, id } = await shown('user token', ' ada --expires 1h');
  write('token.txt', token);
  await holdfast(`auth enable --yes --guest-role guests ${OPS}`);
  equal((await shown('auth status')).isOpen, false);
  equal(errorOf(await holdfastFails(1, 'put team/a 1 -w json')).code, 'denied');
  await holdfast('put team/a 1 --user-token-file token.txt');
  equal((await shown('whoami', ' --user-token-file token.txt')).user, 'ada');
  await holdfast(`user remove-login ${id} ${OPS}`);
  await holdfast(`user revoke ada team ${OPS}`);
  await holdfast(`auth disable ${OPS}`);
  await holdfast('role remove team');
}

async function sessions(node) {
  const session = await node.registry.openSession({ ttl: '1h' });
  await node.registry.lock('held', { session });
  await holdfastFails(75, 'lock held --try --conflict-exit-code 75 -- true');
  await node.registry.election('led').campaign('first', { session });
  await holdfastFails(76, 'elect led second --try -E 76 -- true');
  await holdfastFails(127, 'lock free -- no-such-command');
  ok(await shown('session show', ` ${session.id}`));
  const { client } = (await node.registry.sessions()).find(({ id }) => id === session.id);
  await holdfast('session close --client', client.name, '--host', client.host);
  equal(await node.registry.session(session.id), undefined);
}

async function operations() {
  ok(await shown('status', ' --all --wait 20s'));
  await holdfast('verify --values');
  await holdfast('log-level debug --node a');
  match(JSON.stringify(await shown('log-level')), /debug/);
  await holdfast('debug --output debug.tar.gz --duration 200ms');
  ok(existsSync(join(directory, 'debug.tar.gz')));
  ok((await holdfast('snapshot save -')).length > 0);
  write('consul.json', '[{"key":"from/consul","flags":0,"value":"MQ=="}]');
  await holdfast('import consul.json');
  equal(await holdfast('get from/consul'), '1\n');
  write('no-flags.json', '[{"key":"from/consul","value":"Mg=="}]');
  await holdfast('import no-flags.json --format consul');
  equal(await holdfast('get from/consul'), '2\n');
  match(JSON.stringify(await shown('machine list')), /idle/);
  await holdfast('machine drop idle --yes');
}

async function flagsOfServe() {
  makeCertificates(directory, { node: 'IP:127.0.0.1' });
  write('admin.txt', 'ops\nthe password of ops\n');
  const tls = '--tls-ca ca.pem --tls-cert node.pem --tls-key node.key';
  const rules = '--peer-certificates address --client-certificates optional';
  const others = `--admin-file admin.txt --audit audit.jsonl --etcd off --http-page false`;
  const where = `--id t --listen ${peers.b} --http ${peers.c} --store memory`;
  const server = start('holdfast', `serve ${where} ${tls} ${rules} ${others}`);
  await until('the node', () => server.stdout.includes(' serves ') || server.child.exitCode);
  equal(server.child.exitCode, null, server.stderr);
  const line = `put audited 1 --endpoints ${peers.b} --tls-ca ca.pem ${OPS}`;
  await until('the admin', async () => (await start('holdfast', line).ended).code === 0);
  write('join.txt', await holdfast(`member token --id u --endpoints ${peers.b} ${tls} ${OPS}`));
  const joining = `--id u --listen ${commands.joining} --join --store memory`;
  await holdfast(`config --check ${joining} ${tls} --token-file join.txt`);
  server.child.kill('SIGTERM');
  equal((await server.ended).code, 0);
  match(readFileSync(join(directory, 'audit.jsonl'), 'utf8'), /"audited"/);
}

const idle = defineStateMachine({ name: 'idle', state: () => ({}), apply: () => null });
const store = new MemoryLogStore();
const node = await Holdfast.start({ id: 'a', listen: peers.a, store, machines: { idle } });
await check('role', roles);
await check('user', users);
await check('quota', quotas);
await check('auth, whoami', closedAccess);
await check('session show and close, exit codes under a lock', () => sessions(node));
await check('status, verify, log-level, debug, machine', operations);
await node.stop();
await check('flags of serve for logins', flagsOfServe);
await commands.endAll();
recordShapes();
finish();
