/** Random sequences of puts with `lock` and their unlocks, beside other holds of one session. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { LockRef } from '../../src/client/index.ts';
import { encodeKey } from '../../src/client/values/records.ts';
import { harness, type Harness } from './support/harness.ts';
import { type Held, HOLDS_IN_SESSION } from './support/holds.ts';

const NAME = 'k';
const RUNS = Number(process.env['SEQUENCE_RUNS'] ?? 150);

const writeStep = fc.record({
  type: fc.constantFrom('put', 'unlock'),
  fate: fc.constantFrom('served', 'served', 'lost', 'held', 'aborted'),
  isAwaited: fc.boolean(),
});
const holdStep = fc.record({ type: fc.constantFrom('withLock', 'lock', 'campaign', 'end') });
const waitStep = fc.record({
  type: fc.constant('wait'),
  ms: fc.constantFrom(1, 150, 2_000, 12_000),
});
const anyStep = fc.oneof({ arbitrary: writeStep, weight: 3 }, holdStep, waitStep);
type Step = typeof anyStep extends fc.Arbitrary<infer One> ? One : never;

/** A program that repeats an `unlock` at will, but only with a token under which it has put. */
class Program {
  readonly holds: Held[] = [];
  /** Whether no `unlock` has succeeded since the last put. */
  mayHavePut = false;
  #puts = 0;
  readonly #one: Harness;
  readonly #session: number;
  #ofPut: LockRef | undefined = undefined;

  constructor(one: Harness, session: number) {
    this.#one = one;
    this.#session = session;
  }

  async take(step: Step): Promise<void> {
    const { time, cluster, registry } = this.#one;
    if (step.type === 'wait') return await time.advance(step.ms);
    if (step.type === 'end') return await time.until(this.#end());
    if (!('fate' in step)) {
      const taking = HOLDS_IN_SESSION[step.type]!(registry, NAME, this.#session);
      return void this.holds.push(await time.until(taking));
    }
    const { fate } = step;
    const signal = fate === 'aborted' ? AbortSignal.abort() : new AbortController().signal;
    if (fate !== 'aborted') {
      cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? fate : 'served' });
    }
    const call = this.#write(step.type, { timeout: 100, signal }).catch(() => undefined);
    await (step.isAwaited ? time.until(call) : time.advance(0));
    cluster.fateOf = () => ({ type: 'served' });
    if (step.type === 'put') this.#ofPut = this.holds[0] ?? this.holder() ?? this.#ofPut;
  }

  /** The lock's entry on the cluster, which the program could read. */
  holder(): LockRef | undefined {
    let found: LockRef | undefined;
    this.#one.cluster.registry.view.locks.scan(encodeKey(NAME), ({ holder }) => {
      found = holder;
      return false;
    });
    return found;
  }

  async #write(type: string, options: { timeout: number; signal: AbortSignal }): Promise<void> {
    const { registry } = this.#one;
    if (type === 'put') {
      this.mayHavePut = true;
      this.#puts++;
      const terms = { session: this.#session, lock: true, ephemeral: true };
      await registry.put(NAME, 'v', { ...options, ...terms });
    } else if (this.#ofPut !== undefined) {
      const { token } = this.#ofPut;
      const endedPuts = token === this.holder()?.token ? this.#puts : undefined;
      await registry.unlock(NAME, { session: this.#session, token }, options);
      if (endedPuts === this.#puts) this.mayHavePut = false;
    }
  }

  async #end(): Promise<void> {
    await this.holds.shift()?.end();
  }
}

async function run(steps: readonly Step[]): Promise<void> {
  const one = harness();
  const { time, cluster, registry } = one;
  cluster.raise();
  const { id } = await time.until(registry.openSession({ ttl: '1h' }));
  const program = new Program(one, id);
  const ends = steps.map((): Step => ({ type: 'end' }));
  for (const step of [...steps, { type: 'wait', ms: 12_000 } as const, ...ends]) {
    await program.take(step);
    for (const { token, signal } of program.holds) {
      assert.equal(program.holder()?.token, token, 'the lock was released under a hold');
      assert.equal(signal!.aborted, false);
    }
  }
  await time.advance(1_000);
  const left = program.holder();
  if (left !== undefined && program.mayHavePut) await time.until(registry.unlock(NAME, left));
  assert.equal(program.holder(), undefined);
  await time.until(registry.put(NAME, 'not fenced', { session: id }));
}

test('[LOCK-205] puts and their unlocks end no other hold, and leave no lock behind', async () => {
  const sequences = fc.array(anyStep, { maxLength: 10, size: 'max' });
  await fc.assert(fc.property(sequences, run), { numRuns: RUNS, seed: 1 });
});
