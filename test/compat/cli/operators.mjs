/** What operators do on the command line: members, replicas, snapshots. */
import { join } from 'node:path';
import { check, deepEqual, equal, match, ok, until } from '../checks.mjs';
import {
  directory,
  holdfast,
  holdfastFails,
  joining,
  nowhere,
  restoredAt,
  start,
} from './commands.mjs';
import { json } from './shapes.mjs';

const canPromote = async () => (await start('holdfast', 'member promote d').ended).code === 0;

async function members() {
  equal(json('status', await holdfast('status -w json')).length, 3);
  match(await holdfast('status -w table'), /leader/);
  await holdfastFails(1, `status --endpoints ${nowhere} --timeout 300ms`);
  const line = `serve --id d --listen ${joining} --join --store memory --cluster compat`;
  const d = start('holdfast', line);
  await holdfast(`member add d=${joining} --learner --timeout 10s`);
  const all = json('member list', await holdfast('member list -w json'));
  deepEqual(all.map(({ id, role }) => `${id} ${role}`).toSorted(), [
    'a voter',
    'b voter',
    'c voter',
    'd learner',
  ]);
  await until('d to vote', canPromote);
  await holdfast('member demote d --timeout 10s');
  await holdfast('member remove d --timeout 10s');
  d.child.kill('SIGTERM');
  await d.ended;
  await holdfast('transfer b');
}

async function replicas() {
  ok(json('verify', await holdfast('verify --wait 30s --show 5 -w json')));
  await holdfast('verify --quick --quarantine');
  await holdfast('verify --repair');
  await holdfast('verify --repair --from a');
}

async function snapshots() {
  const file = join(directory, 'one.hfb');
  await holdfast('put saved yes');
  await holdfast('snapshot save --allow-diverged', file);
  equal((await holdfastFails(2, 'snapshot save', file)).stdout, '');
  json('snapshot save', await holdfast(`snapshot save ${file} --force --local -w json`));
  const report = json('snapshot status', await holdfast(`snapshot status ${file} -w json`));
  equal(report.clusterName, 'compat');
  const peer = `--id r --peers r=${restoredAt} --cluster again`;
  for (const store of ['sqlite', 'level', 'file']) {
    const where = `--store ${store} --data ${join(directory, `restored-${store}`)}`;
    const line = `snapshot restore ${file} ${peer} ${where} --bump-revision 1000 -w json`;
    json('snapshot restore', await holdfast(line));
  }
  const where = `--store level --data ${join(directory, 'restored-level')}`;
  const restored = start('holdfast', `serve --listen ${restoredAt} ${peer} ${where}`);
  await until('the restored node', () => / serves /.test(restored.stdout));
  match(await holdfast(`get saved --endpoints ${restoredAt}`), /yes/);
  restored.child.kill('SIGTERM');
  equal((await restored.ended).code, 0);
}

export async function checkOperators() {
  await check('status, member, transfer', members);
  await check('verify', replicas);
  await check('snapshot', snapshots);
}
