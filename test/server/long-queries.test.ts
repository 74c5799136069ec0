/** How a node shares its time among queries that take many steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Steps } from '../../src/registry/index.ts';
import { HeldQueries } from '../../src/server/requests/query-backpressure.ts';
import { LongQueries } from '../../src/server/requests/long-queries.ts';

/** A node whose queries take ten steps of 1 ms. */
class Node {
  readonly registry = { isWhole: true };
  readonly log: string[] = [];
  readonly cancelled = new Set<string>();
  nowMs = 0;
  readonly #deferred: (() => void)[] = [];
  readonly #queries = new LongQueries(this.registry, {
    now: () => this.nowMs,
    defer: (callback) => void this.#deferred.push(callback),
  });

  client(...names: string[]): { sink: { writable: boolean }; held: HeldQueries } {
    const sink = { writable: true };
    const held = new HeldQueries(sink as never, this.#queries, () => undefined);
    for (const name of names) {
      held.holdLong({
        steps: this.#steps(name),
        isWanted: () => !this.cancelled.has(name),
        done: (result) => void this.log.push(result === undefined ? `no ${name}` : name),
      });
    }
    return { sink, held };
  }

  turns(count: number): void {
    for (let i = 0; i < count; i++) for (const callback of this.#deferred.splice(0)) callback();
  }

  *#steps(name: string): Steps<Uint8Array> {
    try {
      for (let i = 0; i < 10; i++) yield void (this.nowMs += 1);
      return new Uint8Array(1);
    } finally {
      if (this.cancelled.has(name)) this.log.push(`freed ${name}`);
    }
  }
}

test('[REG-125] long queries get a part of each turn, and their clients alternate', () => {
  const node = new Node();
  node.client('a1', 'a2', 'a3');
  node.client('b1');
  node.turns(1);
  assert.equal(node.nowMs, 5);
  node.registry.isWhole = false;
  node.turns(3);
  assert.equal(node.nowMs, 5);
  node.registry.isWhole = true;
  node.turns(10);
  assert.deepEqual(node.log, ['a1', 'b1', 'a2', 'a3']);
});

test('[REG-125] a long query waits while its client does not read, and ends when cancelled', () => {
  const node = new Node();
  const { sink, held } = node.client('first', 'second');
  sink.writable = false;
  node.turns(10);
  assert.deepEqual(node.log, ['first']);
  sink.writable = true;
  held.release();
  node.turns(1);
  node.cancelled.add('second');
  node.turns(1);
  assert.deepEqual([node.log, node.nowMs], [['first', 'freed second', 'no second'], 15]);
});
