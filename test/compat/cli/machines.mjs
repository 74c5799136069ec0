/** `serve --machines`, the commands of `holdfast machine`, and skipped entries. */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { check, deepEqual, equal, finish, match, until } from '../checks.mjs';
import { directory, endAll, holdfast, holdfastFails, peers, start } from './commands.mjs';
import { json, recordShapes } from './shapes.mjs';

const MODULE = `
import { defineStateMachine, StateMap } from 'holdfast';
const jobs = defineStateMachine({
  name: 'jobs',
  state: () => ({ names: new StateMap() }),
  apply({ names }, name, { after, effect, emit, schedule }) {
    if (name === 'fail') throw new Error('it has failed');
    names.set(name, names.size);
    emit('added', name);
    effect(name);
    after(1, 'fail');
    schedule('yearly', '0 0 1 1 *', 'new year');
    return names.size;
  },
  query: ({ names }, name) => names.get(name),
});
export const machines = { jobs };
export const start = (node) => node.registry.put('started', 'yes');`;

/** Runs `holdfast machine COMMAND jobs ...`, and returns its JSON as a list. */
async function machine(command, more = '', ...words) {
  const printed = await holdfast(`machine ${command} jobs -w json${more}`, ...words);
  return [json(`machine ${command}`, printed)].flat();
}

async function serve(line) {
  const node = start('holdfast', `serve --id m --listen ${peers.a} ${line}`);
  await until('the node', () => / serves /.test(node.stdout + node.stderr));
  return node;
}

async function stop(node) {
  node.child.kill('SIGTERM');
  equal((await node.ended).code, 0);
}

async function calls() {
  equal(await holdfast('get started'), 'yes\n');
  const [first] = await machine('propose', ' "ada"');
  equal(first.result, 1);
  await machine('propose', ' "bob"');
  equal((await machine('query', ' "bob" --consistency local'))[0].result, 1);
  const events = await machine('watch', ` --topic added --from ${first.revision} --count 2`);
  deepEqual(
    events.map(({ event }) => event),
    ['ada', 'bob'],
  );
  equal((await machine('accept'))[0].accepted, true);
  await holdfast('machine reset-date');
}

async function lists() {
  const one = ' --limit 1 --consistency local';
  equal((await machine('show', one))[0].entries, 2);
  const entries = await holdfast(`machine show jobs names -w json${one}`);
  equal([json('machine show property', entries)].flat()[0].key, 'ada');
  equal((await machine('effects', one))[0].effect, 'ada');
  equal((await machine('timers', one))[0].schedule, 'yearly');
}

async function deadLetters() {
  const [{ id }] = await machine('dead-letters', ' --limit 1 --consistency local');
  const [listed] = [json('machine list', await holdfast('machine list -w json'))].flat();
  deepEqual([listed.deadLetters, listed.divergedOn], [2, []]);
  equal((await machine('discard', '', id))[0].discarded, 1);
  await holdfastFails(1, 'machine retry jobs', id);
  equal((await machine('retry', ' --all'))[0].retried, 1);
  await until('its failure', async () => (await machine('discard', ' --all'))[0].discarded === 1);
}

async function skips() {
  const data = `--data ${join(directory, 'fragile')} --machines ${resolve('fragile.mjs')}`;
  const stuck = await serve(`${data} --store file`);
  await holdfast('machine propose fragile "count"');
  await start('holdfast', 'machine propose fragile "break" --timeout 1s').ended;
  const { code, stdout, stderr } = await stuck.ended;
  equal(code, 3);
  const [skip, token] = /--skip-entry ([\w-]+)/.exec(stdout + stderr);
  const recover = `recover ${data} ${skip} --verbose --peers m=${peers.a}`;
  const asked = await start('holdfast', recover).ended;
  const [abandon] = /--abandon \S+/.exec(asked.stdout + asked.stderr);
  await holdfast(`${recover} ${abandon}`);
  const node = await serve(`${data} ${skip}`);
  equal(await holdfast('machine query fragile'), '1\n');
  match(await holdfast(`status -w json --endpoints ${peers.a}`), new RegExp(token));
  await stop(node);
}

writeFileSync(join(directory, 'machines.mjs'), MODULE);
await check('serve --machines', async () => {
  const node = await serve('--store memory --machines machines.mjs');
  await check('machine propose, query, watch, accept, reset-date', calls);
  await check('machine show, effects, timers', lists);
  await check('machine dead-letters, retry, discard', deadLetters);
  await stop(node);
});
await check('--skip-entry of recover and serve', skips);
await endAll();
recordShapes();
finish();
