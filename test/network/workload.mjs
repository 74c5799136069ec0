/** A program that holds a lock, watches its own steady writes, and works on its own jobs. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../dist/test/support/until.js';

const PAUSE_MS = 250;
const MAX_ROUNDS = 1_000;

export class Workload {
  #registry;
  #name;
  #lock;
  #written = [];
  #watched = [];
  #added = [];
  #done = new Set();
  #failedCalls = 0;
  #longestGapMs = 0;

  /** Takes a client or a node. */
  async start({ registry, jobs }, name) {
    this.#registry = registry;
    this.#name = name;
    this.#lock = await registry.acquire(`locks/${name}`);
    this.#lock.signal.addEventListener('abort', () => console.log('the lock is lost'));
    const watch = registry.watch({ prefix: `writes/${name}/` });
    await watch.started;
    const queue = jobs.queue(name);
    queue.work((round) => void this.#done.add(round));
    // A watch that fails ends the process, and so the scenario.
    void this.#read(watch);
    void this.#write(queue);
  }

  async #read(watch) {
    for await (const { revision } of watch) this.#watched.push(revision);
  }

  async #write(queue) {
    let lastAt = performance.now();
    for (let round = 0; round < MAX_ROUNDS; round++) {
      try {
        const { modRevision } = await this.#registry.put(`writes/${this.#name}/${round}`, 'value');
        this.#written.push(modRevision);
        await queue.add(round);
        this.#added.push(round);
        this.#longestGapMs = Math.max(this.#longestGapMs, performance.now() - lastAt);
        lastAt = performance.now();
      } catch (error) {
        this.#failedCalls++;
        console.log(`a call failed with ${error.code}: ${error.message}`);
      }
      await sleep(PAUSE_MS);
    }
  }

  /** Checks that nothing was lost, and that new writes and jobs succeed. Returns a summary. */
  async check() {
    assert.ok(!this.#lock.signal.aborted, 'the lock was lost');
    const wanted = this.#added.length + 2;
    await until('new writes succeed', () => this.#added.length >= wanted);
    const [written, added] = [[...this.#written], [...this.#added]];
    await until('the watch has all writes', () =>
      written.every((at) => this.#watched.includes(at)),
    );
    const ordered = [...new Set(this.#watched)].toSorted((a, b) => a - b);
    assert.deepEqual(this.#watched, ordered, 'the watch has repeated or reordered writes');
    await until('all jobs have run', () => added.every((round) => this.#done.has(round)));
    assert.ok(!this.#lock.signal.aborted, 'the lock was lost');
    await assert.rejects(this.#registry.acquire(`locks/${this.#name}`, { try: true }), {
      code: 'locked',
    });
    const gap = `the longest gap was ${Math.round(this.#longestGapMs)} ms`;
    return `${written.length} writes, ${this.#failedCalls} failed calls, ${gap}`;
  }
}
