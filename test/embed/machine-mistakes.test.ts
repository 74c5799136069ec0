import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Holdfast, MemoryLogStore, type StateMachine } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { failure } from './support/failure.ts';
import { startMachines, Texts } from './support/machines.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (data: Uint8Array): string => Buffer.from(data).toString();

/** JavaScript programs can return values of any type. */
function responding(result: () => unknown): StateMachine {
  const texts = new Texts();
  return {
    apply: (command) => {
      texts.apply(command);
      return result() as Uint8Array;
    },
    query: () => texts.query(),
    snapshot: () => texts.snapshot(),
    restore: (chunks) => texts.restore(chunks),
  };
}

for (const [what, result, says] of [
  ['nothing', () => undefined, /returned nothing\. Return a Uint8Array/],
  ['an object', () => ({}), /returned an object\. Return a Uint8Array/],
  ['a promise', () => Promise.reject(new Error('later')), /is asynchronous: it returned a promise/],
] as const) {
  test(`[OWN-4] an apply that returns ${what} gets an error, and no node stops`, async () => {
    await using cluster = await startMachines(() => responding(result));
    await cluster.leader();
    for (const node of cluster.nodes) {
      const error = await failure(node.propose(bytes(node.id)));
      assert.equal(error.code, 'invalid-command');
      assert.match(error.message, says);
      assert.equal(error.outcome, 'unknown');
    }
    for (const node of cluster.nodes) assert.equal(text(await node.query(bytes(''))), 'a b c');
    const reported = cluster.log.filter((line) => says.test(line));
    assert.deepEqual(reported.map((line) => line.slice(0, 7)).toSorted(), [
      'a error',
      'b error',
      'c error',
    ]);
  });
}

for (const [what, snapshot, says] of [
  [
    'throws',
    () => {
      throw new Error('not today');
    },
    /not today/,
  ],
  [
    'is a plain generator',
    function* () {
      yield bytes('all');
    },
    /declare it as `async \*snapshot\(\)`/,
  ],
  [
    'breaks off',
    async function* () {
      yield bytes('some');
      throw new Error('no more');
    },
    /no more/,
  ],
  [
    'yields text',
    async function* () {
      yield 'all';
    },
    /has to yield Uint8Arrays/,
  ],
] as const) {
  test(`[OWN-5] a snapshot that ${what} leaves log and node whole`, async () => {
    let isBroken = false;
    class Broken extends Texts {
      override snapshot(): AsyncGenerator<Uint8Array> {
        return isBroken ? (snapshot() as AsyncGenerator<Uint8Array>) : super.snapshot();
      }
    }
    const settings = { snapshotEveryEntries: 5, trailingEntries: 1 };
    await using cluster = await startMachines(() => new Broken(), { settings });
    const leader = await cluster.leader();
    const hasSnapshot = (node: typeof leader): boolean => node.status().snapshotIndex > 0;
    await until('the first snapshots', () => cluster.nodes.every(hasSnapshot));
    const { firstIndex } = leader.status();
    isBroken = true;
    for (const times of [1, 2]) {
      // An attempt has to end before the next is due, which would otherwise be skipped.
      for (let i = 0; i < 5; i++) await leader.propose(bytes(`${i}`));
      await until(`attempt ${times}`, () => (leader.status().snapshotFailure?.times ?? 0) >= times);
    }
    assert.match(leader.status().snapshotFailure!.reason, says);
    assert.equal(leader.status().firstIndex, firstIndex);
    assert.ok(cluster.log.some((line) => line.includes(' error snapshot at ') && says.test(line)));
    isBroken = false;
    for (let i = 0; i < 5; i++) await leader.propose(bytes(`${i}`));
    await until('a snapshot', () => leader.status().snapshotFailure === undefined);
    assert.ok(leader.status().firstIndex > firstIndex);
  });
}

test('[OWN-6] a snapshot in one chunk is divided, and the node warns once', async () => {
  const size = 5 * 1024 * 1024;
  const restored: number[] = [];
  class Large extends Texts {
    /** This mistake has a warning of its own, which must not hide the other. */
    get snapshotBytes(): number {
      throw new Error('no size');
    }

    override async *snapshot(): AsyncGenerator<Uint8Array> {
      yield Buffer.alloc(size, 'x');
    }

    override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
      let total = 0;
      for await (const chunk of chunks) total += chunk.length;
      restored.push(total);
    }
  }
  const store = new MemoryLogStore();
  const log: string[] = [];
  const start = () =>
    Holdfast.start({
      id: 'a',
      listen: '127.0.0.1:0',
      advertise: 'a:1',
      store,
      stateMachine: new Large(),
      log: (level, line) => void log.push(`${level} ${line}`),
    });
  await using node = await start();
  for (const at of ['first', 'second']) {
    await node.propose(bytes(at));
    assert.equal(await node.saveSnapshot(), node.status().appliedIndex);
  }
  for (const warning of ['yield chunks of at most', 'snapshotBytes of the state machine threw']) {
    assert.equal(log.filter((line) => line.includes(warning)).length, 1, warning);
  }
  await node.stop();
  const again = await start();
  assert.deepEqual(restored, [size]);
  await again.stop();
});

test('[OWN-7] a buffer may be used again as soon as propose or query has returned', async () => {
  class Echo extends Texts {
    override query(request?: Uint8Array): Uint8Array {
      return Buffer.from(request ?? []);
    }
  }
  await using cluster = await startMachines(() => new Echo());
  await cluster.leader();
  for (const node of cluster.nodes) {
    const buffer = Buffer.alloc(1);
    const responses = ['1', '2', '3'].map((digit) => {
      buffer.write(digit);
      return [node.propose(buffer), node.query(buffer)];
    });
    const got = (await Promise.all(responses.flat())).map(text);
    assert.deepEqual([got[1], got[3], got[5]], ['1', '2', '3']);
  }
  const last = cluster.nodes[0]!;
  assert.equal(text(await last.propose(bytes('end'))), '10');
});
