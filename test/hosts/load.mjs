/** Calls the containers that are ready, and checks that acknowledged writes are kept. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../dist/test/support/until.js';
import { containers, PATIENCE, say } from './platform.mjs';

const PAUSE_MS = 100;

export class Load {
  /** The acknowledged orders that a kill may still lose, and those that it must not. */
  #recent = [];
  #required = [];
  #requiredCount = 0;
  /** Each count that the README's program has returned since the last check. */
  #counts = [];
  #next = 0;

  constructor() {
    void this.#repeat(async (one) => this.#recent.push(await one.call(`/put/${this.#next++}`)));
    void this.#repeat(async (one) => {
      const required = this.#requiredCount;
      const count = await one.call('/run');
      this.#counts.push({ count, required, from: one });
    });
  }

  async #repeat(call) {
    for (let turn = 0; ; turn++) {
      await sleep(PAUSE_MS);
      const ready = containers.filter(({ phase }) => phase === 'ready');
      const one = ready[turn % ready.length];
      if (one === undefined) continue;
      const calling = call(one).catch(({ message }) => say(`${one.name} fails a call: ${message}`));
      await Promise.race([calling, one.ended]);
    }
  }

  /** Demands that all writes which are acknowledged by now are kept. */
  require() {
    this.#required.push(...this.#recent.splice(0));
    this.#requiredCount = Math.max(this.#requiredCount, ...this.#counts.map(({ count }) => count));
  }

  /** Waits until each of these containers has had the lock, and checks their data. */
  async check(serving) {
    const before = this.#counts.length;
    const hasRun = (one) => this.#counts.slice(before).some(({ from }) => from === one);
    await until('all have had the lock', () => serving.every(hasRun), PATIENCE);
    for (const { count, required } of this.#counts.splice(0))
      assert.ok(count > required, `the count ${count} follows the count ${required}`);
    const kept = new Set(await serving[0].call('/orders'));
    const lost = this.#required.filter((name) => !kept.has(name));
    assert.deepEqual(lost, [], 'acknowledged orders are lost');
    this.#recent.length = 0;
    return this.#required.length;
  }
}
