/** The lease by which a program knows that the node in its Worker leads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Leaderships } from '../../src/embed/leaderships.ts';
import { systemThreadClock as clock } from '../../src/embed/thread/environment.ts';
import { LeadershipReader, LeadershipWriter } from '../../src/embed/thread/shared-leadership.ts';
import type { EmbeddedNode } from '../../src/index.ts';
import { until } from './support/cluster.ts';
import { block } from './support/thread-parts.ts';

test('[REPLICA-57] a leadership whose lease expired returns once it is confirmed', async () => {
  const [ofNode, ofProgram] = [new Leaderships('a'), new Leaderships('a')];
  const confirmations: (() => void)[] = [];
  const confirm = () => new Promise<void>((resolve) => confirmations.push(resolve));
  const reader = new LeadershipReader(clock, (number) => void writer.resume(number, confirm));
  const writer: LeadershipWriter = new LeadershipWriter(clock, reader.memory, (term, number) => {
    reader.reported(ofProgram, term, number);
  });
  const node = { status: () => ({}), leaderships: () => ofNode.read() };
  const following = writer.follow(node as unknown as EmbeddedNode, 200);
  const seen = ofProgram.read();
  const stall = async (): Promise<void> => {
    const { term, signal } = (await seen.next()).value;
    assert.deepEqual([term, signal.aborted], [7, false]);
    block(300);
    assert.deepEqual([signal.aborted, reader.leads], [true, false]);
    await until('the lease is renewed', () => reader.leads);
  };
  ofNode.changed(7);
  await stall();
  confirmations.shift()!();
  await stall();
  // This time the read shows that the node was replaced.
  ofNode.changed(undefined);
  confirmations.shift()!();
  const next = seen.next();
  ofNode.changed(9);
  assert.equal((await next).value.term, 9);
  ofNode.end();
  await following;
});
