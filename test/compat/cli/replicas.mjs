/** Replicas on the command line, their simulation, and a restore from a snapshot of etcd. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { statusOf } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { makeCertificates } from '../certificates.mjs';
import { check, deepEqual, equal, finish, has, match, until } from '../checks.mjs';
import { ETCD_PASSWORDS, etcdAs, writeEtcdSnapshot } from '../etcd.mjs';
import { unlessEarly } from '../init.mjs';
import * as commands from './commands.mjs';
import { json, recordShapes } from './shapes.mjs';

const { directory, endAll, holdfast, jepsenLite, peers, restoredAt, start } = commands;
const lostAt = await claimAddresses(3);
const roleOf = ({ status }) => status?.replica.role;

async function serve(line) {
  const node = start('holdfast', `serve ${line}`);
  await until('the node', () => / serves /.test(node.stdout + node.stderr));
  return async () => {
    node.child.kill('SIGTERM');
    equal((await node.ended).code, 0);
  };
}

const init = (flags) =>
  until('the first deploy', () => holdfast(`init ${flags}`).catch(unlessEarly));

async function fromEtcd() {
  writeFileSync(join(directory, 'passwords.json'), JSON.stringify(ETCD_PASSWORDS));
  const place = `--id e --peers e=${restoredAt} --data ${join(directory, 'from-etcd')}`;
  const line = `snapshot restore ${writeEtcdSnapshot()} ${place} --passwords passwords.json`;
  equal(json('snapshot restore of etcd', await holdfast(`${line} -w json`)).keys, 3);
  const stop = await serve(`${place} --listen ${restoredAt} --etcd-version 3.5.13`);
  const root = await etcdAs(restoredAt, 'root', ETCD_PASSWORDS.root);
  equal((await root('/maintenance/status')).version, '3.5.13');
  await root('/auth/disable');
  await holdfast(`snapshot save moved.hfb --endpoints ${restoredAt}`);
  await stop();
}

/** Bootstraps from the backup that `fromEtcd` has saved. */
async function replicas() {
  makeCertificates(directory, { replicas: 'DNS:replicas' });
  const files = '--tls-ca ca.pem --tls-cert replicas.pem --tls-key replicas.key';
  const where = `--discover ${peers.a},${peers.b} ${files} --tls-server-name replicas`;
  const how = '--restore moved.hfb --voters 1 --hand-over 100ms --store memory';
  const flags = (zone) => `${where} ${how} --zone ${zone} --listen ${peers[zone]}`;
  equal(await holdfast(`config --check ${flags('a')} --etcd-version 3.5.13`), '');
  const starting = Promise.all(['a', 'b'].map((zone) => serve(flags(zone))));
  const [stops, begun] = await Promise.all([starting, init(`${where} -w json`)]);
  has(json('init', begun), 'clusterId leader');
  await commands.holdfastFails(1, `init ${where}`);
  equal(await holdfast(`get app/config ${where} --timeout 30s`), 'new\n');
  const members = json('member list of replicas', await holdfast(`member list ${where} -w json`));
  deepEqual(members.map(({ zone }) => zone).toSorted(), ['a', 'b']);
  match(await holdfast(`status --all ${where} -w table`), /standby/);
  await Promise.all(stops.map((stop) => stop()));
}

/** Two of three voters are killed, and the third begins a new cluster. */
async function recovery() {
  const [first, , last] = lostAt.map((address) => address.split(':')[1]);
  const where = `--discover local:${first}-${last}`;
  const line = `serve ${where} --hand-over 100ms --may-lose-data`;
  const [survivor, ...lost] = lostAt.map((at) => start('holdfast', `${line} --listen ${at}`));
  await init(`${where} --cluster holdfast`);
  const roles = async () => (await statusOf({ endpoints: lostAt })).map(roleOf).join();
  await until('three voters', async () => (await roles()) === 'voter,voter,voter');
  await holdfast(`put kept yes ${where}`);
  await holdfast(`verify ${where}`);
  for (const { child } of lost) child.kill('SIGKILL');
  const { stdout } = await until('the loss of the leader', async () => {
    const ended = await start('holdfast', `recover ${where} -w json`).ended;
    return ended.stdout !== '' && ended;
  });
  const { clusterId } = json('recover of replicas', stdout);
  await holdfast(`recover ${where} --abandon ${clusterId}`);
  equal(await holdfast(`get kept ${where} --timeout 30s`), 'yes\n');
  survivor.child.kill('SIGTERM');
  equal((await survivor.ended).code, 0);
}

await check('snapshot restore --passwords, serve --etcd-version', fromEtcd);
await Promise.all([
  check('serve, config and other commands with --discover', replicas),
  check('recover --discover, and local:', recovery),
  check('jepsen-lite replicas', async () => {
    match(await jepsenLite(0, 'replicas --seeds 1 --keep-going --log'), /0 violations/);
  }),
]);
await endAll();
recordShapes();
finish();
