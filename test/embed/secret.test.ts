/** Real nodes, replicas and clients with the same secret, with another one, and with none. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createServer } from 'node:tls';
import { MessageChannel, Worker } from 'node:worker_threads';
import { connect, statusOf } from '../../src/client/index.ts';
import { defineStateMachine, FileLogStore, formatMetrics } from '../../src/index.ts';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { secretTls } from '../../src/wire/index.ts';
import { freeAddresses, freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { failure } from './support/failure.ts';
import { Service } from './support/replicas.ts';
import { counterOf } from './support/thread-parts.ts';
import { withInit } from './support/init.ts';

const [OLD, NEW] = ['o'.repeat(32), 'n'.repeat(32)];
const SLOW = { timeout: '30s' };
/** Stands for a host on the network: a node takes it for a name, and the system for 127.0.0.1. */
const FAR = '127.1';

function recorder() {
  const lines: string[] = [];
  const log = (level: string, line: string) => void lines.push(`${level} ${line}`);
  const all = (pattern: RegExp) => lines.filter((line) => pattern.test(line));
  const shows = (pattern: RegExp) =>
    until(
      () => `${pattern} in\n${lines.join('\n')}`,
      () => all(pattern).length > 0,
    );
  return { log, all, shows };
}
const single = () => ({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), log() {} });

test('[SECRET-3] fixed peers and a client share a secret, and nothing expires', async () => {
  const [a = '', b = ''] = await freeAddresses(2);
  const { log, all } = recorder();
  const start = (id: string) =>
    Holdfast.start({ id, peers: { a, b }, secret: OLD, store: new MemoryLogStore(), log });
  const nodes = await Promise.all([start('a'), start('b')]);
  await using first = nodes[0];
  await using second = nodes[1];
  for (const { id, registry } of [first, second]) await registry.put(id, 'v', SLOW);
  await using client = await connect({ endpoints: [b], secret: OLD });
  assert.equal((await client.registry.get('a', SLOW))?.text(), 'v');
  const { open, certificate } = (await statusOf({ endpoints: [a], secret: OLD }))[0]!.status!;
  assert.deepEqual([open, certificate, first.certificateExpiresAt].filter(Boolean), []);
  assert.doesNotMatch(formatMetrics(first.metrics()), /^holdfast_certificate_expires/m);
  assert.deepEqual(all(/^warn .*(certificate|secret|tls)/i), []);
  assert.throws(() => first.renewCertificates({ key: '', cert: '' }), /replace the secret/);
});

test('[SECRET-3] a replica on its own thread takes a secret', async () => {
  const { port1: faults } = new MessageChannel();
  const options = { discover: await freeAddresses(1), voters: 1, secret: OLD };
  const program = new URL('support/thread-node.js', import.meta.url);
  const thread = new Worker(program, { workerData: { options, faults }, transferList: [faults] });
  await using node = await withInit(
    Holdfast.start({ thread, log() {} }),
    options.discover,
    options,
  );
  await node.registry.put('k', 'v', SLOW);
  await assert.rejects(connect({ endpoints: [node.address], secret: NEW }), /another secret/);
});

test('[SECRET-4] a client sends nothing to a server with another secret', async (t) => {
  const [port] = await freePorts(1);
  let received = 0;
  const server = createServer(secretTls({ secret: NEW })!, (socket) => {
    socket.on('error', () => undefined).on('data', () => received++);
  });
  t.after(() => server.close());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const error = await failure(connect({ endpoints: [`127.0.0.1:${port}`], secret: OLD }));
  assert.deepEqual([error.code, received], ['wrong-certificate', 0]);
});

test('[SECRET-4] a client with a CA is told that it has no secret', async () => {
  await using node = await Holdfast.start({ ...single(), secret: OLD });
  await assert.rejects(connect({ endpoints: [node.address], tls: {} }), /has no secret/);
});

const MISMATCHES = [
  ['another secret', OLD, NEW, /another secret/],
  ['a skipped step', OLD, `${NEW},${OLD}`, /another secret/],
  ['no secret', OLD, undefined, /no secret/],
  ['a secret that the cluster lacks', undefined, NEW, /no secret/],
] as const;

void describe('outsiders', { concurrency: 8 }, () => {
  for (const [name, ours, secret, reason] of MISMATCHES) {
    test(`[SECRET-4] a client with ${name}`, async () => {
      const { log, shows } = recorder();
      await using node = await Holdfast.start({ ...single(), secret: ours, log });
      const { message } = await failure(connect({ endpoints: [node.address], secret }));
      assert.match(message, reason);
      assert.doesNotMatch(message, /certificate/);
      await shows(RegExp(`^warn .*${reason.source}`));
    });

    test(`[SECRET-4] a peer with ${name}, and its own state machine`, async () => {
      const [a = '', b = ''] = await freeAddresses(2);
      const abort = new AbortController();
      const sides = Object.entries({ a: ours, b: secret }).map(([id, own]) => {
        const { log, shows, all } = recorder();
        const stateMachine = counterOf(defineStateMachine).create();
        const options = { id, peers: { a, b }, secret: own, log, signal: abort.signal };
        const start = Holdfast.start({ ...options, stateMachine, store: new MemoryLogStore() });
        return { said: shows(RegExp(`(${a}|${b}).*${reason.source}`)), all, ended: failure(start) };
      });
      await Promise.all(sides.map(({ said }) => said)).finally(() => abort.abort());
      for (const { ended, all } of sides) {
        assert.equal((await ended).code, 'aborted');
        assert.deepEqual(all(/certificate/), []);
      }
    });

    test(`[SECRET-5] a replica with ${name} waits, and bootstraps nothing`, async () => {
      await using service = new Service({ voters: 1 });
      const [member, outsider] = [recorder(), recorder()];
      const node = await service.start({ secret: ours, log: member.log });
      service.start({ secret, log: outsider.log }).catch(() => undefined);
      await outsider.shows(RegExp(`^warn not ready.*${reason.source}.*OLD,NEW.*roll it back`));
      await member.shows(reason);
      assert.deepEqual([service.running.size, node.members().length], [1, 1]);
      await node.registry.put('k', 'v', SLOW);
    });
  }
});

test('[SECRET-5] replicas on disk get a secret by a restart of all', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const addresses = await freeAddresses(3);
  for (const secret of [undefined, NEW]) {
    await using service = new Service({ secret });
    const [node] = await service.startMany(3, (i) => ({
      listen: addresses[i]!,
      store: new FileLogStore({ path: join(folder, `${i}`) }),
    }));
    if (secret === undefined) await node!.registry.put('k', 'kept', SLOW);
    assert.equal((await node!.registry.get('k', SLOW))?.text(), 'kept');
  }
});

test('[SECRET-6] three deploys replace the secret under load', async () => {
  await using service = new Service();
  const { discover } = service;
  await service.startMany(3, () => ({ secret: OLD }));
  let written = 0;
  let before = OLD;
  for (const secret of [`${OLD},${NEW}`, `${NEW},${OLD}`, NEW]) {
    const deploy = { isOver: false };
    const write = async (own: string): Promise<void> => {
      await using client = await connect({ discover, secret: own });
      while (!deploy.isOver)
        await client.registry.put(`k/${written++}`, 'v', SLOW).then(() => sleep(10));
    };
    const roll = async (): Promise<void> => {
      for (const old of Array.from(service.running)) {
        await service.start({ secret });
        await service.stop([old]);
      }
    };
    await Promise.all([write(before), write(secret), roll().finally(() => (deploy.isOver = true))]);
    before = secret;
  }
  assert.deepEqual(
    service.log.filter((line) => line.includes('another secret')),
    [],
  );
  await using client = await connect({ discover, secret: NEW });
  let kept = 0;
  for await (const _ of client.registry.records({ prefix: 'k/' })) kept++;
  assert.ok(written > 6);
  assert.equal(kept, written);
  await assert.rejects(connect({ discover, secret: OLD }), /another secret/);
});

test('[SECRET-8] an open port fails the start before it is opened, unless `insecure`', async () => {
  const [port] = await freePorts(1);
  const listen = `${FAR}:${port}`;
  const rule = /beyond loopback.*HOLDFAST_SECRET.*openssl rand -hex 32.*HOLDFAST_INSECURE=true/;
  const replica = { discover: [listen] };
  for (const options of [{ id: 'a', listen }, replica, { ...replica, listen }]) {
    const { log, all } = recorder();
    const start = (insecure?: boolean) =>
      Holdfast.start({ ...options, insecure, log, store: new MemoryLogStore() });
    await assert.rejects(start(), { code: 'invalid-argument', message: rule });
    await using _ = await ('id' in options ? start(true) : withInit(start(true), [listen]));
    assert.deepEqual(all(/beyond loopback/), []);
    // The port is taken now, which a start would notice if it tried to listen.
    if ('listen' in options) await assert.rejects(start(), rule);
  }
});
