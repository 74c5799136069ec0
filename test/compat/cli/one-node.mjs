/** Commands on a single node: settings, earlier moments, and the data of a stopped node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, deepEqual, equal, finish, match, ok, until } from '../checks.mjs';
import {
  directory,
  endAll,
  holdfast,
  holdfastFails,
  jepsenLite,
  peers,
  start,
} from './commands.mjs';
import { json, recordShapes } from './shapes.mjs';

// The commands know this node as one of `peers`.
const { a: listen, b: webAt } = peers;

const data = join(directory, 'moved');

/** The test of a state machine, with the calls of its clients. */
const MACHINE = `
const bytes = (text) => new TextEncoder().encode(text);
class Last {
  value = bytes('0');
  apply(command) { this.value = command.slice(); return this.value; }
  query() { return this.value; }
  async *snapshot() { yield this.value; }
  async restore(chunks) { for await (const chunk of chunks) this.value = chunk.slice(); }
}
export default {
  stateMachine: () => new Last(),
  async workload({ invoke, propose, pause, stopped }) {
    for (let i = 1; !stopped(); i++) {
      await invoke('put', { key: 'k' }, () => propose(bytes(String(i))), () => ({ output: null }));
      await pause(50);
    }
  },
  check: (history) => (history.length > 0 ? undefined : 'nobody did anything'),
};`;

/** Starts the node of these data, and resolves once it serves. */
async function serve(more = '') {
  const node = start('holdfast', `serve --id m --listen ${listen} --data ${data}${more}`);
  await until('the node', () => / serves /.test(node.stdout + node.stderr));
  return async () => {
    node.child.kill('SIGTERM');
    equal((await node.ended).code, 0);
  };
}

async function settings() {
  const file = join(directory, 'node.yaml');
  writeFileSync(file, `id: m\nlisten: ${listen}\ndata: ${data}\nstore: file\ntickMs: 20\n`);
  ok(json('config', await holdfast(`config --config ${file} --log-level warn -w json`)));
  equal(await holdfast(`config --check --config ${file}`), '');
  await holdfastFails(2, `config --check --config ${file} --set tickMs=-1`);
  const flags = ` --config ${file} --hold-level --http ${webAt} --log-format json --log-level info`;
  const stop = await serve(flags);
  match(await (await fetch(`http://${webAt}/metrics`)).text(), /holdfast_/);
  await holdfast('put kept yes');
  ok(json('level', await holdfast('level -w json')));
  await holdfast('level --raise');
  await stop();
}

async function moves() {
  const moved = await holdfast(`change-store --data ${data} --to sqlite -w json`);
  const { from, to } = json('change-store', moved);
  deepEqual([from, to], ['file', 'sqlite']);
  const stop = await serve();
  equal(await holdfast('get kept'), 'yes\n');
  await stop();
}

async function dumps() {
  const { metadata, entries } = json('dump', await holdfast(`dump --data ${data} -w json`));
  ok(metadata.term > 0);
  ok(entries.length > 0);
}

async function recovers() {
  const first = await start('holdfast', `recover --data ${data}`).ended;
  const [, id] = /--abandon (\S+)/.exec(first.stdout + first.stderr);
  await holdfastFails(2, `recover --data ${data} --abandon another`);
  const line = `recover --data ${data} --store sqlite --peers m=${listen} --abandon ${id} -w json`;
  const done = json('recover', await holdfast(line));
  deepEqual([done.clusterId, done.node], [id, 'm']);
  const stop = await serve();
  equal(await holdfast('get kept'), 'yes\n');
  await stop();
}

async function earlier() {
  await holdfast('put past/a 1');
  await holdfast('put past/a 2');
  const lines = json('changes', await holdfast('changes past/ --limit 2 -w json'));
  ok(JSON.stringify(lines).includes('past/a'));
  // A moment after the changes, which is past when the commands ask for it.
  const moment = new Date(Date.now() + 1000).toISOString();
  await until('that moment', () => Date.now() > Date.parse(moment));
  for (const what of ['get past/a', 'locks', 'session list', 'changes past/']) {
    await holdfast(`${what} --at`, moment);
  }
  const follower = start('holdfast', 'changes past/ --follow');
  await until('the changes', () => follower.stdout.split('\n').length > 2);
  follower.child.kill('SIGINT');
  await follower.ended;
}

async function limits() {
  const all = json('limits list', await holdfast('limits list -w json'));
  ok(JSON.stringify(all).includes('maxTxnOps'));
  await holdfast('limits set maxTxnOps=2049');
  match(await holdfast('limits'), /maxTxnOps\W+2,?049/);
}

async function tables() {
  const file = join(directory, 'old.csv');
  writeFileSync(file, Buffer.from('key;value\ntables/a;"caf\xe9"\n', 'latin1'));
  await holdfast(`import ${file} --encoding windows-1252 --quotes remove --wait 5s`);
  equal(await holdfast('get tables/a'), 'café\n');
}

await check('config, serve with a file, level', settings);
await check('change-store', moves);
await check('dump', dumps);
await check('recover', recovers);
await check('commands on a running node', async () => {
  const stop = await serve();
  await earlier();
  await limits();
  await tables();
  await stop();
});
await check('jepsen-lite real --machine', async () => {
  writeFileSync(join(directory, 'machine.mjs'), MACHINE);
  const options = '--nodes 3 --clients 1 --time 1s --round 1s --faults kill --store file';
  match(await jepsenLite(0, `real --machine machine.mjs ${options}`), /passed/);
});
await endAll();
recordShapes();
finish();
