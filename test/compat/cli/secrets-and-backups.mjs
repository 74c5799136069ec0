/** A replica with a secret and automatic backups, the commands for both, and their simulations. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, equal, finish, match, until } from '../checks.mjs';
import { SECRET } from '../secrets.mjs';
import { devAt, directory, endAll, holdfast, jepsenLite, peers, start } from './commands.mjs';
import { json, recordShapes } from './shapes.mjs';

const OWN = '--secret-file secret.txt';
const REPLICA = `--discover ${peers.a} --listen ${peers.a} --voters 1 --store memory`;
const BACKUPS = '--backups backups --backup-interval 1s';
const ADOPTS = '--adopts 0123456789abcdef';

writeFileSync(join(directory, 'secret.txt'), SECRET);
mkdirSync(join(directory, 'backups'));
const node = start('holdfast', `serve ${REPLICA} ${BACKUPS} ${ADOPTS} ${OWN} --hand-over 100ms`);

await check('serve, config and other commands with a secret and backups', async () => {
  equal(await holdfast(`config --check ${REPLICA} ${BACKUPS} --insecure`), '');
  equal(await holdfast(`config --check ${REPLICA} ${BACKUPS} ${ADOPTS} ${OWN}`), '');
  await until('the node', () => / serves /.test(node.stdout + node.stderr));
  await holdfast(`put k v ${OWN}`);
  json('status with backups', await holdfast(`status --endpoints ${peers.a} ${OWN} -w json`));
});

await check('metrics-token', async () => {
  match(await holdfast(`metrics-token ${OWN}`), /^\w+\s*$/);
  equal(await holdfast(`config --check ${REPLICA} ${OWN} --public-metrics`), '');
});

await check('page', async () => {
  const page = start('holdfast', `page --port ${devAt.split(':')[1]} ${OWN}`);
  await until('the address', () => page.stdout.includes(devAt) && page.stdout.endsWith('\n'));
  match(await (await fetch(page.stdout.trim())).text(), /<html/);
  page.child.kill('SIGINT');
  await page.ended;
});

await check('snapshot list, status and restore with the address of backups', async () => {
  node.child.kill('SIGTERM');
  equal((await node.ended).code, 0);
  const [{ name }] = json('snapshot list', await holdfast('snapshot list backups -w json'));
  match(name, /-final\.hfb\.gz$/);
  equal(JSON.parse(await holdfast(`snapshot status backups/${name} -w json`)).keys, 1);
  equal(typeof JSON.parse(await holdfast('export --backup backups')).key, 'string');
  const place = `--id r --peers r=${peers.b} --data restored`;
  equal(JSON.parse(await holdfast(`snapshot restore backups ${place} -w json`)).keys, 1);
});

await check('snapshot revert', async () => {
  const [{ name }] = JSON.parse(await holdfast('snapshot list backups -w json'));
  equal(json('snapshot revert', await holdfast(`snapshot revert backups/${name} -w json`)).keys, 1);
});

await check('jepsen-lite one-machine, replicas --backups, mutants --first-seed', async () => {
  match(await jepsenLite(0, 'one-machine --seeds 1 --keep-going --log'), /0 violations/);
  match(await jepsenLite(0, 'replicas --backups --seeds 1'), /0 violations/);
  await jepsenLite(0, 'mutants --first-seed 2 --list');
});

await check('the workloads of write paths, and the faults of dialling', async () => {
  const small = '--extras names,cutOffNodes --seeds 1 --time 1s --nodes 3 --clients 2';
  for (const workload of ['renewals', 'write-paths', 'machine-paths']) {
    await jepsenLite(0, `simulate --workload ${workload} ${small}`);
  }
});

await endAll();
recordShapes();
finish();
