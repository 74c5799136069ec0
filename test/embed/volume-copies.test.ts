/** Processes on a copy of a service's volume, and on a volume that has moved after a crash. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { site, until } from './backup-site.ts';

const urlOf = (path: string) => new URL(`../../src/${path}`, import.meta.url).href;
/** Responds to a key with its value, which it first puts if the message has one. */
const PROGRAM = `
  import { Holdfast } from '${urlOf('index.js')}';
  import { DirectoryStorage } from '${urlOf('backups/index.js')}';
  const backups = new DirectoryStorage('backups');
  const write = backups.write.bind(backups);
  backups.write = (name, ...rest) =>
    process.env.HANGS && name.includes('final') ? new Promise(() => {}) : write(name, ...rest);
  const options = { backups, backupInterval: 50, registry: { requestTimeout: '1m' } };
  const node = Holdfast.service('shop', options);
  process.on('disconnect', () => process.exit(1));
  await node.start();
  process.on('message', async ([key, value]) => {
    if (value) await node.registry.put(key, value);
    process.send((await node.registry.get(key))?.text() ?? '');
  });
  process.send('');`;

const isData = (path: string) => !path.includes('holdfast-holder');

function volumes(t: TestContext) {
  const kills: (() => Promise<unknown>)[] = [];
  t.after(() => Promise.all(kills.map((kill) => kill())));
  const { root, lines, logs, saved } = site(t);
  const start = async (HOLDFAST_DATA: string, more = {}) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', PROGRAM], {
      cwd: root,
      env: { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA, ...more },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      timeout: 150_000,
      killSignal: 'SIGKILL',
    });
    child.stderr!.on('data', (text) => lines.push(String(text)));
    const ended = once(child, 'close');
    const end = (signal: NodeJS.Signals) => (child.kill(signal), ended);
    kills.push(() => end('SIGKILL'));
    const response = async () => {
      const [value] = await Promise.race([once(child, 'message'), ended]);
      assert.equal(typeof value, 'string', lines.join(''));
      return value;
    };
    await response();
    return { end, ask: (...message: string[]) => (child.send(message), response()) };
  };
  /** Starts a service on `a`, and copies its volume to `b` once the backups have all its writes. */
  const startAndCopy = async (more = {}) => {
    const source = await start('a', more);
    await source.ask('price', '100');
    await until('a backup', async () => (await saved())[0]);
    await sleep(2_000);
    cpSync(join(root, 'a'), join(root, 'b'), { recursive: true, filter: isData });
    return source;
  };
  const newest = async () => (await saved())[0]!;
  return { root, lines, logs, start, startAndCopy, newest };
}

describe('a store whose record comes from another directory', { concurrency: true }, () => {
  test('[AUTO-29] a copy saves no backup, also after its source has stopped', async (t) => {
    const { start, startAndCopy, newest, logs } = volumes(t);
    const source = await startAndCopy();
    const before = await newest();
    const copy = await start('b');
    for (let i = 0; i < 30; i++) await copy.ask('price', '1');
    await logs(/belongs to another cluster/);
    assert.equal((await newest()).term, before.term);
    await source.ask('order', 'paid');
    await source.end('SIGTERM');
    await sleep(5_000);
    assert.ok((await newest()).isFinal);
    const next = await start('a');
    assert.deepEqual([await next.ask('price'), await next.ask('order')], ['100', 'paid']);
  });

  test('[AUTO-29] a moved volume serves at once, and saves after the silence', async (t) => {
    const { start, startAndCopy, newest, lines } = volumes(t);
    await (await startAndCopy()).end('SIGKILL');
    const before = await newest();
    const moved = await start('b');
    await moved.ask('order', 'paid');
    assert.deepEqual(await newest(), before);
    await until('its backup', async () => (await newest()).term > before.term);
    assert.doesNotMatch(lines.join(''), /another cluster/);
  });

  test('[AUTO-29] the heartbeats during a slow final backup name no holder', async (t) => {
    const { start, root } = volumes(t);
    const source = await start('a', { HANGS: '1' });
    const holder = () =>
      JSON.parse(readFileSync(join(root, 'backups/owner-1.json'), 'utf8')).holder;
    assert.ok(holder());
    void source.end('SIGTERM');
    await until('a heartbeat', () => holder() === undefined);
  });
});
