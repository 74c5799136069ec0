/** Skipping a log entry that stops every node. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  backupStore,
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  restoreBackup,
  type AppliedCommand,
  type HoldfastNode,
  type StartOptions,
} from '../../src/index.ts';
import { statusOf } from '../../src/client/index.ts';
import { inThird } from '../support/thirds.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';
import { Texts } from './support/machines.ts';
import { IDS, overflow, StuckCluster } from './support/stuck-cluster.ts';

/** Keeps words. `later:WORD` sets a timer for the word. Poison stops it, unless it `isImmune`. */
function wordsMachine(isImmune: () => boolean) {
  return defineStateMachine({
    name: 'words',
    state: () => ({ all: [] as readonly string[] }),
    apply(state, word: string, { after }) {
      if (word.startsWith('poison') && !isImmune()) overflow();
      if (word.startsWith('later:')) after(50, word.slice('later:'.length));
      else state.all = [...state.all, word];
    },
    query: ({ all }) => all,
  });
}

const words = wordsMachine(() => false);
/** For tests that need their leader to stay. They take long. */
const CALM = { ...SETTINGS, electionTimeoutMs: 1500 };
const PATIENT = { timeout: '60s' } as const;

function startWords(options: StartOptions): Promise<HoldfastNode> {
  return Holdfast.start({ ...options, machines: { words } });
}

async function skippedIn(node: HoldfastNode): Promise<(string | undefined)[][]> {
  const { revisions } = await node.registry.changes({ limit: 100 });
  return revisions
    .flatMap(({ changes }) => changes)
    .filter(({ skippedEntry }) => skippedEntry !== undefined)
    .map(({ skippedEntry, record }) => [skippedEntry, record?.text()]);
}

test('[SKIP-1] [SKIP-2] [SKIP-5] one command of a batch is skipped, and no other', async () => {
  await using cluster = await StuckCluster.bootstrap(startWords);
  await using client = await connect({ endpoints: cluster.endpoints });
  const calls = client.machine(words);
  await calls.propose('first');
  await client.registry.put('kept', 'yes');
  const before = calls.propose('before', PATIENT);
  const poison = failure(calls.propose('poison', PATIENT));
  const after = calls.propose('after', PATIENT);
  const [token = ''] = await cluster.tokens();
  assert.match(token, /^\d+-2-/);
  await cluster.restart(IDS);
  assert.deepEqual(await cluster.tokens(), [token]);

  await cluster.skip(IDS, [token]);
  const { code, outcome, message } = await poison;
  assert.deepEqual([code, outcome], ['invalid-command', 'not-applied']);
  assert.ok(message.includes(token), message);
  await Promise.all([before, after]);
  const skips = IDS.map((id) => cluster.log(id).split(`error skips ${token}`).length - 1);
  assert.equal(Math.max(...skips), 1);

  // Remove the option from the nodes one at a time. It is harmless on a node that keeps it.
  for (const [id, skipEntries] of [
    ['a', []],
    ['b', [token]],
    ['c', []],
  ] as const) {
    await cluster.restart([id], { skipEntries });
    await cluster.ready(IDS);
  }
  assert.deepEqual(await calls.query(), ['first', 'before', 'after']);
  assert.equal((await client.registry.get('kept'))?.text(), 'yes');
  assert.equal((await client.verify()).diverged, false);
  const [[recorded, text] = []] = await skippedIn(cluster.node('a'));
  assert.equal(recorded, token);
  assert.match(text ?? '', /^command of \d+ bytes, session [1-9]/);
  const statuses = await statusOf({ endpoints: cluster.endpoints });
  assert.deepEqual(
    statuses.map(({ status }) => status?.skippedEntries),
    IDS.map(() => [token]),
  );
});

test('[SKIP-3] [SKIP-5] timers are skipped one by one, and their commands are kept', async () => {
  await using cluster = await StuckCluster.bootstrap(startWords);
  await using client = await connect({ endpoints: cluster.endpoints });
  const calls = client.machine(words);
  await calls.propose('first');
  const timers = ['one', 'poison 1', 'two', 'poison 2', 'three'];
  const set = Promise.all(timers.map((word) => calls.propose(`later:${word}`, PATIENT)));
  const first = await cluster.tokens();
  await cluster.restart(IDS, { skipEntries: first });
  const both = await cluster.tokens();
  assert.deepEqual([both.length, both[0]], [2, first[0]]);
  await cluster.skip(IDS, both);
  await set;
  assert.deepEqual(await calls.query(), ['first', 'one', 'two', 'three']);
  assert.equal((await client.verify()).diverged, false);
  const records = (await skippedIn(cluster.node('a'))).toReversed();
  assert.deepEqual(
    records.map(([token, text]) => [token, text?.replace(/^timer \w+ /, '')]),
    both.map((token, i) => [token, `of words: c"poison ${i + 1}"`]),
  );
});

test(
  '[SKIP-4] a minority skips nothing; a state with the entry is replaced',
  inThird(1),
  async () => {
    let immune = '';
    const definitions = new Map(IDS.map((id) => [id, wordsMachine(() => id === immune)]));
    await using cluster = await StuckCluster.bootstrap((options) => {
      const machines = { words: definitions.get(options.id)! };
      return Holdfast.start({ ...options, machines, settings: CALM });
    });
    const callsOn = (id: string) => cluster.node(id).machine(definitions.get(id)!);
    await callsOn('a').propose('first');
    immune = await cluster.node('a').waitForLeader();
    const [lone = '', late = ''] = IDS.filter((id) => id !== immune);
    await callsOn(immune).propose('poison');
    const skipEntries = await cluster.tokens();
    await cluster.node(immune).saveSnapshot();
    await cluster.stop([late]);

    await cluster.restart([lone], { skipEntries });
    const difference = `${lone} is set to skip ${skipEntries[0]} and ${immune} is not`;
    await cluster.logged([lone, immune], new RegExp(difference));
    assert.doesNotMatch(cluster.log(lone), /error skips|is the leader in term/);

    const rejected = await failure(cluster.restart([immune], { skipEntries }));
    assert.equal(rejected.code, 'configuration-mismatch');
    assert.match(
      rejected.message,
      /the snapshot of node . is past .* without this value in skipEntries/,
    );
    await cluster.restart([immune]);
    await cluster.skip([late], skipEntries);
    for (const id of IDS) assert.deepEqual(await callsOn(id).query(undefined, PATIENT), ['first']);
    await cluster.ready(IDS);
    assert.deepEqual(await callsOn(immune).query(undefined, { consistency: 'local' }), ['first']);
  },
);

test('[SKIP-6] a node that returns without the token gets a snapshot', async () => {
  await using cluster = await StuckCluster.bootstrap(startWords);
  await using client = await connect({ endpoints: cluster.endpoints });
  await client.machine(words).propose('first');
  const { firstIndex } = cluster.node('a').status();
  const poison = failure(client.machine(words).propose('poison', PATIENT));
  const skipEntries = await cluster.tokens();
  const away = IDS.find((id) => cluster.log(id).includes('could not apply'))!;
  const others = IDS.filter((id) => id !== away);
  // An ordinary snapshot is due at the skipped entry, where the logs still match.
  const snapshotEveryEntries = Number.parseInt(skipEntries[0]!, 10) - firstIndex + 1;
  await cluster.restart(others, {
    skipEntries,
    settings: { ...SETTINGS, snapshotEveryEntries },
  });
  await cluster.restart([away]);
  await cluster.ready(IDS);
  await poison;
  assert.deepEqual(await cluster.node(away).machine(words).query(), ['first']);
});

test('[SKIP-7] [SKIP-9] backupStore takes the right token, and no wrong one', async () => {
  await using cluster = await StuckCluster.bootstrap(startWords);
  const calls = cluster.node('a').machine(words);
  await calls.propose('first');
  calls.propose('poison').catch(() => undefined);
  const [token = ''] = await cluster.tokens();
  const stuck = IDS.find((id) => cluster.log(id).includes('could not apply'))!;
  await cluster.stop(IDS);
  const file = join(cluster.directory, 'backup');
  const lines: string[] = [];
  const log = (_level: string, line: string): void => void lines.push(line);
  const backUp = (...skipEntries: string[]): Promise<unknown> => {
    return backupStore({
      store: cluster.store(stuck),
      file,
      machines: { words },
      skipEntries,
      log,
    });
  };
  for (const wrong of [token.replace(/.{8}$/, '00000000'), token.replace(/-\d+-/, '-7-')]) {
    const { message } = await failure(backUp(wrong));
    assert.ok(message.includes(`--skip-entry ${token} `), message);
    assert.match(lines.pop() ?? '', new RegExp(`${wrong} does not match log index`));
  }
  assert.equal((await failure(backUp('12'))).code, 'invalid-argument');
  await backUp(token);

  const store = new MemoryLogStore();
  const listen = cluster.endpoints[0]!;
  await restoreBackup({ file, store, id: 'a', peers: { a: listen } });
  await using node = await startWords({ id: 'a', listen, store, settings: SETTINGS });
  assert.deepEqual(await node.machine(words).query(), ['first']);
  const [restored] = await statusOf({ endpoints: [listen] });
  assert.deepEqual(restored?.status?.skippedEntries, [token]);
});

test('[SKIP-8] [SKIP-10] a raw state machine never sees a skipped entry', inThird(2), async () => {
  let isSkipping = false;
  const seen: string[] = [];
  const look = (command: Uint8Array): void => {
    if (isSkipping) seen.push(Buffer.from(command).toString());
  };
  class Batches extends Texts {
    override apply(command: Uint8Array): Uint8Array {
      look(command);
      if (Buffer.from(command).toString() === 'poison') overflow();
      return super.apply(command);
    }
    applyBatch(commands: readonly AppliedCommand[]): Uint8Array[] {
      return commands.map(({ command }) => this.apply(command));
    }
    readAhead(commands: readonly Uint8Array[]): void {
      commands.forEach(look);
    }
  }
  await using cluster = await StuckCluster.bootstrap((options) =>
    Holdfast.start({ ...options, stateMachine: new Batches(), settings: CALM }),
  );
  const leader = cluster.node(await cluster.node('a').waitForLeader());
  const texts = Array.from({ length: 200 }, (_, i) => (i === 150 ? 'poison' : `${i}`));
  for (const text of texts) leader.propose(Buffer.from(text)).catch(() => undefined);
  assert.match(await cluster.failure(), /start with the log level debug, which logs the value/);
  await cluster.restart(IDS, { logLevel: 'debug' });
  const skipEntries = await cluster.tokens();

  await cluster.stop(IDS);
  isSkipping = true;
  await cluster.skip(IDS, skipEntries);
  assert.deepEqual([seen.includes('151'), seen.includes('poison')], [true, false]);
  await cluster.restart(IDS);
  await cluster.ready(IDS);
  for (const id of IDS) {
    const state = Buffer.from(await cluster.node(id).query(new Uint8Array(0))).toString();
    assert.equal(state, texts.filter((text) => text !== 'poison').join(' '));
  }
});
