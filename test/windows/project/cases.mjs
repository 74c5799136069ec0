/** Uses the installed package on Windows or macOS, as a program and as a command. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'holdfast/client';
import { testLogStore } from 'holdfast/conformance';
import { freeAddresses, HOLDFAST, isRunning, run, start, until } from './processes.mjs';
import { createStore } from './store.mjs';

const isWindows = process.platform === 'win32';
const isWine = process.env.IS_WINE === '1';
const OPTIONS = { timeout: 420_000 };
// The first query starts services of Wine, which would keep the pipes of their caller open.
if (isWine) spawnSync('wmic', ['process', 'get', 'ProcessId'], { stdio: 'ignore' });

function serve(t, id, listen, ...flags) {
  const args = ['serve', '--id', id, '--listen', listen, '--store', 'file', ...flags];
  return start(t, [HOLDFAST, ...args], { ipc: true });
}

async function clientOf(t, endpoints) {
  const client = await until('a connection', () => connect({ endpoints }));
  t.after(() => client.close());
  await until('a write', () => client.registry.put('probe', 'x'));
  return client;
}

/** Starts a cluster of one node. `words` returns the arguments of a command for it. */
async function loneNode(t, id) {
  const [address] = await freeAddresses(1);
  const node = serve(t, id, address, '--data', `data/${id}`);
  const client = await clientOf(t, [address]);
  const options = ['--endpoints', address, '--timeout', '1m'];
  return { node, client, address, words: (...args) => [HOLDFAST, ...options, ...args] };
}

async function killedLeader(t) {
  const ids = ['a', 'b', 'c'];
  const addresses = await freeAddresses(3);
  const peers = ids.map((id, at) => `${id}=${addresses[at]}`).join();
  const serveAt = (at) =>
    serve(t, ids[at], addresses[at], '--peers', peers, '--data', `data/${ids[at]}`);
  const nodes = ids.map((_, at) => serveAt(at));
  const client = await clientOf(t, addresses);
  await until('a write', () => client.registry.put('kept', 'before'));
  const leaderId = async () =>
    (await client.status()).find((one) => one.status?.leader).status.leader;
  const leader = ids.indexOf(await until('a leader', leaderId));
  nodes[leader].kill('SIGKILL');
  await nodes[leader].ended;
  await until('a write without the leader', () => client.registry.put('later', 'after'));
  serveAt(leader);
  // The restarted node is now needed for a majority.
  nodes[(leader + 1) % 3].kill('SIGKILL');
  await nodes[(leader + 1) % 3].ended;
  const read = (key) => until(key, async () => (await client.registry.get(key))?.text());
  assert.deepEqual([await read('kept'), await read('later')], ['before', 'after']);
}

async function replicas(t) {
  const addresses = await freeAddresses(2);
  const discover = `local:${addresses.map((one) => one.split(':')[1]).join('-')}`;
  const replica = async (address) => {
    const env = { shutdown_with_message: 'true' };
    const child = start(t, ['replica.mjs', address, discover], { env, ipc: true });
    await Promise.race([once(child, 'message'), child.ended.then(() => assert.fail(child.output))]);
    child.call = (name) => child.send(name) && once(child, 'message').then(([one]) => one.result);
    return child;
  };
  const init = () => until('init', () => run(t, [HOLDFAST, 'init', '--discover', discover]));
  const [old] = await Promise.all([replica(addresses[0]), init()]);
  await until('a job', () => old.call('add'));
  assert.equal(await until('the result of the job', () => old.call('greeted')), 'Ada');
  const next = await replica(addresses[1]);
  old.send('shutdown');
  assert.equal(await old.ended, 0, old.output);
  // Alone, the successor has a majority only if the old replica has handed over.
  assert.equal(await until('the data', () => next.call('greeted')), 'Ada');
}

async function sharedStore(t) {
  const service = async () => {
    const child = start(t, ['service.mjs'], { env: { shutdown_with_message: 'true' }, ipc: true });
    const failed = child.ended.then(() => assert.fail(child.output));
    const response = async () => (await Promise.race([once(child, 'message'), failed]))[0];
    await response();
    return Object.assign(child, { write: () => child.send('write') && response() });
  };
  let holder = await service();
  let version = await holder.write();
  for (const end of [(old) => old.kill('SIGKILL'), (old) => old.send('shutdown')]) {
    // Wine lacks the store's lock, so there a process starts only after the holder's end.
    const waiting = isWine ? undefined : await service();
    assert.equal(await (waiting ?? holder).write(), ++version);
    end(holder);
    await holder.ended;
    holder = waiting ?? (await service());
    assert.equal(await holder.write(), ++version);
  }
  await run(t, [HOLDFAST, 'put', 'count', 'x', '--discover', 'local', '--timeout', '1m']);
  assert.equal(await holder.write(), version + 2);
}

async function commands(t) {
  const { node, words } = await loneNode(t, 'commands');
  await run(t, words('put', 'greeting', 'grüß dich'));
  // Windows cannot replace a file that is open, as it is during a scan for viruses.
  const scanned = openSync('monday.hfb', 'w');
  const saving = start(t, words('snapshot', 'save', 'monday.hfb', '--force'));
  await until('the backup', () => saving.exitCode !== null || hasPart());
  await sleep(500);
  closeSync(scanned);
  assert.equal(await saving.ended, 0, saving.output);
  // `holdfast dev` stops its nodes in this way.
  node.disconnect();
  assert.equal(await node.ended, 0, node.output);
  // Windows cannot rename a directory in which a process works.
  const recover = [resolve(HOLDFAST), 'recover', '--data', '.'];
  const inside = { cwd: 'data/commands', env: isWine ? { NODE_OPTIONS: '' } : {} };
  const [, clusterId] = /--abandon (\S+)/.exec(await run(t, recover, inside));
  await run(t, [...recover, '--abandon', clusterId], inside);
  const [address] = await freeAddresses(1);
  const place = ['--data', 'data/restored', '--store', 'file', '--peers', `r=${address}`];
  await run(t, [HOLDFAST, 'snapshot', 'restore', 'monday.hfb', '--id', 'r', ...place]);
  serve(t, 'r', address, '--data', 'data/restored', '--peers', `r=${address}`);
  await clientOf(t, [address]);
  const get = [HOLDFAST, 'get', 'greeting', '--endpoints', address, '--timeout', '1m'];
  assert.match(await run(t, get), /grüß dich/);
}

const hasPart = () => readdirSync('.').some((name) => name.endsWith('.part'));

async function batchFile(t) {
  const { words } = await loneNode(t, 'batch');
  const lock = (...command) => words('lock', 'job', '--ttl', '2m', '--', ...command);
  writeFileSync('print.mjs', 'console.log(JSON.stringify(process.argv.slice(2))); process.exit(5)');
  writeFileSync('job.cmd', `@"${process.execPath}" print.mjs %*\r\n`);
  const texts = ['two words', 'a&echo b>made', 'x|y', '^', '', '(a)', '!PATH!', 'end\\'];
  // The cmd.exe of Wine 8 expands a line several times, whatever protects a `%`.
  texts.push('"&echo b>made&"', ...(isWine ? [] : ['%PATH%']));
  assert.deepEqual(JSON.parse(await run(t, lock('job', ...texts), { code: 5 })), texts);
  assert.match(await run(t, lock('job.cmd', 'a\necho b>made'), { code: 126 }), /line breaks/);
  assert.ok(!existsSync('made'));
}

async function lockedProcesses(t) {
  const { node, words } = await loneNode(t, 'locks');
  const hold = async (name, ttl, end) => {
    const command = [process.execPath, 'holder.mjs', name];
    const holdfast = start(t, words('lock', name, '--ttl', ttl, '--', ...command));
    const pidOf = (role) => until(role, () => Number(readFileSync(`${name}.${role}`, 'utf8')));
    const pids = [await pidOf('parent'), await pidOf('child')];
    assert.ok(pids.every(isRunning), holdfast.output);
    await end(holdfast);
    await until(`the end of the processes of '${name}'`, () => !pids.some(isRunning));
  };
  await hold('exits', '2m', async (holdfast) => {
    writeFileSync('exits.end', '');
    assert.equal(await holdfast.ended, 7, holdfast.output);
  });
  await hold('killed', '2m', (holdfast) => holdfast.kill('SIGKILL'));
  await hold('lost', '30s', async (holdfast) => {
    node.kill('SIGKILL');
    assert.equal(await holdfast.ended, 3, holdfast.output);
  });
}

/** Wine lets a named pipe listen twice, so it cannot show the store's lock. */
const NEEDS_LOCK = /a directory is open once/;
/** These make thousands of system calls, or start many processes: minutes under Wine. */
const SLOW = /long log|every index|100,000 entries|random work|the space of|a kill in any write/;
const isSkipped = (name) => isWine && (NEEDS_LOCK.test(name) || SLOW.test(name));

await describe('the installed package', { concurrency: 3 }, () => {
  void test(
    "a command's processes end with it, with holdfast and with the lock",
    OPTIONS,
    lockedProcesses,
  );
  void test('a replica runs a job, and hands over without SIGTERM', OPTIONS, replicas);
  void describe('the file store conforms', { concurrency: 2 }, () => {
    testLogStore({
      test: (name, body) => test(name, { ...OPTIONS, skip: isSkipped(name) }, body),
      create: createStore,
      module: new URL('store.mjs', import.meta.url),
      systemCalls: false,
    });
  });
  void test('three nodes keep their data when the leader is killed', OPTIONS, killedLeader);
  void test('the processes of a service take its store over', OPTIONS, sharedStore);
  void test('commands write, save, stop, restore and read', OPTIONS, commands);
  void test('a batch file gets its arguments as text', { ...OPTIONS, skip: !isWindows }, batchFile);
});
