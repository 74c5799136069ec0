/** Processes that share a port, exit, or hold a lock while the cluster stops. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';

/** Runs a module that finds `addresses` and the library's names, and returns what it prints. */
async function run(body: string): Promise<string> {
  const ports = await freePorts(3);
  const code = `
    import cluster from 'node:cluster';
    import timers from 'node:timers';
    const fired = []; // how long each timer of the library has waited, in ms
    const { setTimeout } = timers;
    timers.setTimeout = (call, ms, ...rest) =>
      setTimeout((...all) => (fired.push(ms), call(...all)), ms, ...rest);
    const { Holdfast, MemoryLogStore } = await import('${import.meta.resolve('holdfast')}');
    const { connect } = await import('${import.meta.resolve('holdfast/client')}');
    const addresses = ${JSON.stringify(ports.map((port) => `127.0.0.1:${port}`))};
    ${body}`;
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-endings-'));
  const file = join(directory, 'main.mjs');
  writeFileSync(file, code);
  const child = spawn(process.execPath, [file], { stdio: ['ignore', 'pipe', 'inherit'] });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (printed += text));
  await new Promise((resolve) => child.once('close', resolve));
  rmSync(directory, { recursive: true });
  return printed;
}

test('[API-170] a second node at one port is rejected in node:cluster workers, too', async () => {
  const printed = await run(`
    if (cluster.isWorker) {
      const options = { id: 'a', listen: process.env.AT, store: new MemoryLogStore() };
      process.send(await Holdfast.start(options).then(() => 'started', (error) => error.code));
    } else {
      const answers = [];
      for (let i = 0; i < 2; i++) {
        const worker = cluster.fork({ AT: addresses[0] });
        answers.push(await new Promise((resolve) => worker.once('message', resolve)));
      }
      console.log(answers.join());
      for (const worker of Object.values(cluster.workers)) worker.process.kill('SIGKILL');
    }`);
  assert.equal(printed.trim(), 'started,address-in-use');
});

test('[API-171] no timer keeps a process from ending once all is stopped', async () => {
  const printed = await run(`
    const [a, b, c] = addresses;
    const peers = { a, b, c };
    const start = (id) =>
      Holdfast.start({ id, listen: peers[id], peers, store: new MemoryLogStore() });
    const nodes = await Promise.all(['a', 'b', 'c'].map(start));
    const client = await connect({ endpoints: addresses });
    await client.registry.withLock('x', { ttl: '60s' }, async () => undefined);
    await client.registry.put('k', 'v', { timeout: '60s' });
    await Promise.all([nodes[1].stop(), nodes[2].stop()]);
    // No majority is left to commit this put.
    await client.registry.put('k', 'v', { timeout: '4s' }).catch(() => undefined);
    // The client tries to close its session, which cannot commit. So it stays connected until the
    // node has stopped, and the node gives it time to read the last responses.
    await Promise.all([client.close(), nodes[0].stop()]);
    const { length } = fired;
    process.on('exit', () => console.log('fired: ' + fired.slice(length).join()));`);
  assert.equal(printed.trim(), 'fired:');
});

test('[LOCK-119] withLock settles soon after its body, though no majority is left', async () => {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const peers = { a: addresses[0]!, b: addresses[1]!, c: addresses[2]! };
  const start = (id: 'a' | 'b' | 'c'): Promise<HoldfastNode> =>
    Holdfast.start({ id, listen: peers[id], peers, store: new MemoryLogStore() });
  const [first, ...others] = await Promise.all([start('a'), start('b'), start('c')]);
  const session = await first.registry.openSession({ ttl: '10m' });
  for (const options of [{ ttl: '10m' }, { session }]) {
    let endedAt = 0;
    const value = await first.registry.withLock('x', options, async () => {
      if (options.session !== undefined) await Promise.all(others.map((node) => node.stop()));
      endedAt = performance.now();
      return 'done';
    });
    assert.equal(value, 'done');
    // A call to the cluster would take 5 s here.
    assert.ok(performance.now() - endedAt < 4_000, `${performance.now() - endedAt} ms`);
  }
  await first.stop();
});
