import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { startMachines, Texts } from './support/machines.ts';
import type { StateEntry } from '../../src/index.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

test('[OWN-11] verify finds equal states equal, from any node, while commands go on', async () => {
  await using cluster = await startMachines(() => new Texts());
  const leader = await cluster.leader();
  const over = new AbortController();
  const writing = (async () => {
    for (let i = 0; !over.signal.aborted; i++) await leader.propose(bytes(`${i}`));
  })();
  for (const node of cluster.nodes) {
    const { diverged, members, index } = await node.verify({ timeout: '30s' });
    assert.equal(diverged, false);
    assert.ok(index > 0);
    assert.deepEqual(
      members.map(({ id }) => id),
      ['a', 'b', 'c'],
    );
    assert.match(members[0]!.hash ?? '', /^[0-9a-f]{64}$/);
  }
  over.abort();
  await writing;
});

test('[OWN-11] verify names the replica that differs, and the one that fails', async () => {
  // Commands wait for the first snapshot.
  let isBroken = false;
  class Odd extends Texts {
    readonly id: string;
    constructor(id: string) {
      super();
      this.id = id;
    }

    override apply(command: Uint8Array): Uint8Array {
      return super.apply(this.id === 'b' ? bytes('odd') : command);
    }

    override snapshot(): AsyncGenerator<Uint8Array> {
      if (isBroken && this.id === 'c') throw new Error('not here');
      return super.snapshot();
    }
  }
  await using cluster = await startMachines((id) => new Odd(id));
  const leader = await cluster.leader();
  await leader.propose(bytes('x'));
  await until('all have applied it', () =>
    cluster.nodes.every((node) => node.status().appliedIndex === leader.status().appliedIndex),
  );
  isBroken = true;
  const found = await cluster.nodes[0]!.verify({ timeout: '30s' });
  assert.deepEqual(Object.keys(found), ['index', 'diverged', 'members']);
  assert.equal(found.diverged, true);
  const [a, b, c] = found.members;
  assert.notEqual(a!.hash, b!.hash);
  assert.deepEqual(c, { id: 'c', problem: 'its state was not compared: not here' });
  const [line = ''] = cluster.log.filter((one) => one.includes('replicas differ'));
  assert.match(line, /^a warn .*replicas differ at log index \d+: a and b differ$/);
});

test('[OWN-11] verify reports which member did not respond in time', async () => {
  await using cluster = await startMachines(() => new Texts());
  const leader = await cluster.leader();
  const gone = await cluster.follower();
  await gone.stop();
  const { diverged, members } = await leader.verify({ timeout: '1s' });
  assert.equal(diverged, false);
  assert.deepEqual(
    members.find(({ id }) => id === gone.id),
    { id: gone.id, problem: 'no response in time: check that it runs, or give a longer timeout' },
  );
  assert.equal(members.filter(({ hash }) => hash !== undefined).length, 2);
});

test('[OWN-21] a node does other work while it reads the entries of a large state', async () => {
  const value = 'x'.repeat(1_000);
  /** How many entries were read in each turn of the event loop. */
  const turns: number[] = [];
  let isNewTurn = true;
  const count = (): void => {
    if (isNewTurn) {
      turns.push(0);
      setImmediate(() => (isNewTurn = true));
    }
    isNewTurn = false;
    turns[turns.length - 1]! += 1;
  };
  class Large extends Texts {
    readonly id: string;
    constructor(id: string) {
      super();
      this.id = id;
    }

    override async *snapshot(): AsyncGenerator<Uint8Array> {
      yield bytes(this.texts.length === 0 ? '' : this.id);
    }

    *entriesToCompare(): Generator<StateEntry> {
      for (let key = 0; key < 2_000; key++) {
        if (this.id === 'a') count();
        yield { property: 'texts', key, value: key === 1_234 ? this.id : value };
      }
    }
  }
  const settings = { electionTimeoutMs: 1_000 };
  await using cluster = await startMachines((id) => new Large(id), { settings });
  await (await cluster.leader()).propose(bytes('differ'));
  const { differences } = await cluster.nodes[0]!.verify({ timeout: '30s' });
  assert.deepEqual(
    differences?.map(({ text }) => text),
    ['texts, key 1234: a, b and c differ'],
  );
  // At most 256 KiB and a piece, of 2 MB that are read twice.
  assert.ok(Math.max(...turns) <= 330, `${Math.max(...turns)} entries in a turn`);
});
