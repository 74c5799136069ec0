/** The option `shutdown` in a replica: its role is handed over while its service drains. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { Service } from './support/replicas.ts';
import { Program } from './support/signalled-program.ts';
import { withInit } from './support/init.ts';

/** A replica that holds a lock. Its drain waits for the test, and then uses the registry. */
function replica(listen: string, isOnThread: boolean, handOver: string): Program {
  return new Program(`
    const { isMainThread, Worker } = await import('node:worker_threads');
    const options = {
      discover: () => ['${listen}'],
      voters: 1,
      handOver: '${handOver}',
      store: new MemoryLogStore(),
    };
    if (isMainThread) {
      const own = ${isOnThread} ? { thread: new Worker(new URL(import.meta.url)) } : options;
      const node = await Holdfast.start({ ...own, shutdown: { drainTimeout: '1h' } });
      const lock = await node.registry.acquire('job', { ttl: '1h' });
      node.onShutdown(async () => {
        say('draining');
        await allowed();
        say('drained', await node.registry.increment('count'), lock.signal.aborted);
      });
      say('ready', node.id);
    } else {
      Holdfast.serveThread(options);
    }`);
}

describe('a replica at a signal', { concurrency: true, timeout: 90_000 }, () => {
  for (const isOnThread of [false, true]) {
    const where = isOnThread ? 'in a Worker' : "on the program's thread";
    test(`[SHUTDOWN-7] is replaced while its service drains with its lock, ${where}`, async () => {
      const [listen = '', second = ''] = await freeAddresses(2);
      await using program = replica(listen, isOnThread, '1h');
      const id = await withInit(program.said('ready'), [listen]);
      await using service = new Service({ voters: 1, discover: [listen, second] }, { init: false });
      await program.signalAt('ready');
      await program.said('draining');
      const successor = await service.start({ listen: second });
      await until(
        'it is no member',
        () => successor.members().every((member) => member.id !== id),
        { withinMs: 60_000 },
      );
      // Longer than the pause between two offers, by which the replica learns of its removal.
      await sleep(600);
      program.proceed();
      assert.equal(await program.said('drained'), '1 false');
      assert.equal(await program.ended, 0);
      assert.equal((await successor.registry.get('count'))?.text(), '1');
      await successor.registry.withLock('job', { wait: '10s' }, async () => {});
    });
  }

  test('[SHUTDOWN-7] serves until its service has drained, if none replaces it', async () => {
    const [listen = ''] = await freeAddresses(1);
    await using program = replica(listen, false, '100ms');
    await withInit(program.said('ready'), [listen]);
    await program.signalAt('ready');
    await program.said('draining');
    await sleep(600);
    program.proceed();
    assert.equal(await program.said('drained'), '1 false');
    assert.equal(await program.ended, 0);
  });
});
