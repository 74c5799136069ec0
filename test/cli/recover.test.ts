/** recover: one surviving data directory becomes a new cluster. */
import assert from 'node:assert/strict';
import { existsSync, lstatSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { encodeCommand, type SessionId } from '../../src/registry/index.ts';
import {
  defineStateMachine,
  FileLogStore,
  Holdfast,
  type Entry,
  type Term,
} from '../../src/index.ts';
import { encodeMembership, initialMembership } from '../../src/raft/index.ts';
import { whileLocked } from '../../src/log-store/lock/data-lock.ts';
import { restoreAndReplace } from '../../src/cli/recovery/restore-directory.ts';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli, type RunningCli } from './run-cli.ts';

let directory = '';
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'holdfast-recover-'));
});
after(() => rm(directory, { recursive: true }));

test("[CLI-130] a lone survivor's data becomes a new cluster, only on request", async () => {
  const ports = await freePorts(3);
  const addressOf = (at: number): string => `127.0.0.1:${ports[at]}`;
  const peers = ['a', 'b', 'c'].map((id, at) => `${id}=${addressOf(at)}`).join(',');
  const serve = (id: string, at: number, ...args: readonly string[]): RunningCli => {
    const nodeFlags = ['--listen', addressOf(at), '--data', join(directory, id)];
    return startCli(['serve', '--id', id, ...nodeFlags, ...args]);
  };
  const nodes = ['a', 'b', 'c'].map((id, at) => serve(id, at, '--peers', peers));
  await Promise.all(nodes.map((node) => node.printed(/ serves/)));
  for (const key of ['k1', 'k2', 'k3']) {
    const put = await runCli(['put', key, 'v', '--endpoints', addressOf(0)]);
    assert.equal(put.code, 0, put.stderr);
  }
  // The log of b does not end with a command.
  const demoted = await runCli(['member', 'demote', 'c', '--endpoints', addressOf(0)]);
  assert.equal(demoted.code, 0, demoted.stderr);
  for (const node of nodes) node.kill('SIGKILL');
  await Promise.all(nodes.map((node) => node.result));

  const alone = serve('b', 1, '--peers', peers);
  await alone.printed(/connect ECONNREFUSED/);
  const local = ['snapshot', 'save', join(directory, 'local.hfb'), '--local', '--timeout', '20s'];
  const rejected = await runCli([...local, '--endpoints', addressOf(1)]);
  assert.notEqual(rejected.code, 0, 'a backup without the writes is no success');
  assert.match(rejected.stderr, /holdfast recover/);
  const data = ['--data', join(directory, 'b')];
  const inUse = await runCli(['recover', ...data]);
  assert.match(inUse.stderr, /data-in-use/);
  alone.kill('SIGTERM');
  await alone.result;

  const asked = await runCli(['recover', ...data]);
  assert.equal(asked.code, 0, asked.stderr);
  const cluster = /--abandon ([0-9a-f-]+)$/m.exec(asked.stdout)?.[1] ?? assert.fail(asked.stdout);
  const wrong = await runCli(['recover', ...data, '--abandon', 'another']);
  assert.equal(wrong.code, 2, wrong.stderr);
  assert.equal(existsSync(join(directory, 'b.before-recovery')), false);
  const recovered = await runCli(['recover', ...data, '--abandon', cluster]);
  assert.equal(recovered.code, 0, recovered.stderr);
  assert.match(recovered.stdout, /^next, start b without --peers/m);
  assert.equal(existsSync(join(directory, 'b.before-recovery')), true);

  const again = serve('b', 1);
  try {
    await again.printed(/ serves/);
    const list = await runCli(['list', '--endpoints', addressOf(1)]);
    assert.equal(list.stdout, 'k1\tv\nk2\tv\nk3\tv\n', list.stderr);
    const status = await runCli(['status', '--endpoints', addressOf(1), '-w', 'json']);
    assert.doesNotMatch(status.stdout, new RegExp(cluster), 'the new cluster has an id of its own');
  } finally {
    again.kill('SIGTERM');
    await again.result;
  }
  const backup = readFileSync(join(directory, 'b.rescued.hfb'));
  const repeated = await runCli(['recover', ...data, '--abandon', cluster]);
  assert.match(repeated.stderr, /nothing is left to do/);
  assert.deepEqual(readFileSync(join(directory, 'b.rescued.hfb')), backup);
});

test('[CLI-130] without --cluster, the new cluster takes the name from its node', async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const start = async (id: string, ...flags: string[]): Promise<RunningCli> => {
    const data = ['--data', await survivor(id, [1, 1], 'named')];
    const peers = ['--peers', `${id}=${address}`];
    const recovered = await runCli(['recover', ...data, ...peers, '--abandon', 'named', ...flags]);
    assert.equal(recovered.code, 0, recovered.stderr);
    return startCli(['serve', '--id', id, '--listen', address, ...data, '--cluster', 'prod']);
  };
  const node = await start('a');
  await node.printed(/ serves/).finally(() => node.kill('SIGTERM'));
  await node.result;
  const misnamed = await start('b', '--cluster', 'staging');
  assert.match((await misnamed.result).stderr, /configuration-mismatch.*'staging'/);
});

test('[SECRET-1520] a recovered directory does not start without its secret', async () => {
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const data = ['--data', join(directory, 'protected')];
  const serve = ['serve', '--id', 'a', '--listen', listen, ...data];
  const secretFile = join(directory, 'secret.txt');
  await writeFile(secretFile, 'a secret that has at least 32 characters');
  const serveOnce = async (): Promise<void> => {
    const node = startCli([...serve, '--secret-file', secretFile]);
    await node.printed(/ serves/).finally(() => node.kill('SIGTERM'));
    await node.result;
  };
  await serveOnce();
  const cluster = /--abandon (\S+)$/m.exec((await runCli(['recover', ...data])).stdout)![1]!;
  assert.equal((await runCli(['recover', ...data, '--abandon', cluster])).code, 0);
  assert.match((await runCli(serve)).stderr, /has run with a secret/);
  await serveOnce();
});

test('[SECRET-1520] dev does not serve a store that has run with a secret', async () => {
  const [port] = await freePorts(1);
  const data = join(directory, 'not-for-dev');
  const serve = ['serve', '--id', 'a', '--listen', `127.0.0.1:${port}`, '--data', join(data, 'a')];
  const secretFile = join(directory, 'dev-secret.txt');
  await writeFile(secretFile, 'a secret that has at least 32 characters');
  const node = startCli([...serve, '--secret-file', secretFile]);
  await node.printed(/ serves/).finally(() => node.kill('SIGTERM'));
  await node.result;
  const dev = await runCli(['dev', '--nodes', '1', '--data', data, '--port', String(port)]);
  assert.equal(dev.code, 1);
  assert.match(dev.stderr, /has run with a secret or TLS.*holdfast serve/);
  assert.match((await runCli(serve)).stderr, /has run with a secret/);
});

test('[CLI-130] a directory behind a symbolic link is recovered where it is', async () => {
  const link = join(directory, 'link');
  symlinkSync(await survivor('a', [1, 1], 'linked'), link);
  const { code, stderr } = await runCli(['recover', '--data', link, '--abandon', 'linked']);
  assert.equal(code, 0, stderr);
  assert.ok(lstatSync(link).isSymbolicLink());
});

/** A store whose log has one entry for each of these terms, and then commands that put keys. */
async function survivor(id: string, terms: readonly number[], clusterId = 'one'): Promise<string> {
  const data = join(directory, `lost-${clusterId}-${id}`);
  const store = new FileLogStore({ path: join(data, 'holdfast-log') });
  await store.open({ newStoreId: id });
  const members = Object.fromEntries(
    ['a', 'b', 'c'].map((one) => [one, { address: `${one}:1`, storeId: one }]),
  );
  const membership = { ...initialMembership(clusterId, members), level: 2 };
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: id };
  const entries = terms.map((term, i) => {
    const put = { key: `${term}/${i}`, value: new Uint8Array(1), ttlMs: 0 } as const;
    const command = { type: 'put', ...put, ephemeral: false, lock: false } as const;
    const bytes = i === 0 ? encodeMembership(membership) : encodeCommand(header, command);
    const type = i === 0 ? 'membership' : 'command';
    return { index: i + 1, term, time: 0, type, data: bytes, recorded: undefined } as Entry;
  });
  await store.write({ metadata: { term: 9 as Term, votedFor: undefined }, entries });
  await store.close();
  return data;
}

test('[CLI-206] recover does not undo a recovery that is still running', async () => {
  const data = await survivor('a', [1, 1], 'running');
  const kept = `${data}.before-recovery`;
  await mkdir(`${data}.recovering`);
  await whileLocked(data, async () => {
    await rename(data, kept);
    const second = await runCli(['recover', '--data', data]);
    assert.match(second.stderr, /data-in-use/);
    assert.deepEqual([existsSync(kept), existsSync(data)], [true, false]);
  });
});

test('[CLI-206] a restore into a damaged directory does not blame the backup', async () => {
  const data = await survivor('a', [1, 1], 'damaged');
  assert.equal((await runCli(['recover', '--data', data])).code, 0);
  const store = join(data, 'holdfast-log');
  const paths = readdirSync(store).map((name) => join(store, name));
  const [log] = paths.toSorted((a, b) => statSync(b).size - statSync(a).size);
  await writeFile(log!, 'damaged '.repeat(99));
  assert.match((await runCli(['recover', '--data', data])).stderr, /corrupt-data/);
  const node = ['--id', 'a', '--peers', 'a=127.0.0.1:1', '--data', data];
  const { stderr } = await runCli(['snapshot', 'restore', `${data}.rescued.hfb`, ...node]);
  assert.match(stderr, /is not an empty directory/);
});

test('[CLI-206] recover says that a node was started meanwhile, and keeps its data', async () => {
  const data = await survivor('a', [1, 1], 'raced');
  const rescued = await runCli(['recover', '--data', data]);
  assert.equal(rescued.code, 0, rescued.stderr);
  const kept = `${data}.before-recovery`;
  const replace = (supervisor: () => Promise<unknown>): Promise<unknown> => {
    const options = { id: 'a', peers: 'a=127.0.0.1:1', data, store: 'file' };
    const moveAway = (): Promise<unknown> => rename(data, kept).then(supervisor);
    return restoreAndReplace(`${data}.rescued.hfb`, options, moveAway);
  };
  const startsNode = async (): Promise<void> => {
    await mkdir(data);
    await writeFile(join(data, 'holdfast.lock'), '');
  };
  await assert.rejects(replace(startsNode), {
    code: 'data-directory',
    message: /a node was started on .*: stop the node and its supervisor, .*move .*before-recovery/,
  });
  assert.equal(existsSync(join(kept, 'holdfast-log')), true);

  await rm(data, { recursive: true });
  await rename(kept, data);
  await assert.rejects(
    replace(() => Promise.reject(new Error('lost'))),
    /lost/,
  );
  assert.equal(existsSync(join(data, 'holdfast-log')), true);
  assert.equal(existsSync(kept), false);
});

test('[CLI-132] of several survivors, the last entry decides as in an election', async () => {
  // The first leader continued alone: more entries and a higher revision, but an earlier term.
  const alone = await survivor('a', [1, 1, 1, 1, 1, 1]);
  const behind = await survivor('b', [1, 1, 2]);
  const best = await survivor('c', [1, 1, 2, 2]);
  const asked = await runCli(['recover', '--data', alone, behind, best]);
  assert.equal(asked.code, 0, asked.stderr);
  assert.match(asked.stdout, /lost-one-a: data of a; its log ends in term 1 at index 6, at revis/);
  assert.match(asked.stdout, new RegExp(`take ${best}: the highest last term wins`));
  const json = await runCli(['recover', '-w', 'json', '--data', best, '--data', alone]);
  const shown = JSON.parse(json.stdout) as { furthest: string; survivors: { revision: number }[] };
  assert.equal(shown.furthest, best);
  assert.ok(shown.survivors[0]!.revision < shown.survivors[1]!.revision);
  const foreign = await survivor('a', [3], 'two');
  const mixed = await runCli(['recover', '--data', alone, foreign]);
  assert.match(mixed.stderr, /compare the directories of one cluster/);
  const all = ['--data', alone, behind, best, '--abandon', 'one', '-w', 'json'];
  const done = await runCli(['recover', ...all]);
  assert.equal(done.code, 0, done.stderr);
  assert.equal((JSON.parse(done.stdout) as { kept: string }).kept, `${best}.before-recovery`);
  assert.ok(!existsSync(`${alone}.before-recovery`));
});

test('[CLI-130] recover says what to do with the store of an embedded node', async () => {
  const sum = defineStateMachine({
    name: 'sum',
    state: () => ({ sum: 0 }),
    apply: (state, by: number) => (state.sum += by),
  });
  const own = join(directory, 'embedded');
  // A program may have put its store where `serve` would.
  for (const path of [own, join(directory, 'like-serve', 'holdfast-log')]) {
    const options = { id: 'a', listen: '127.0.0.1:0', store: new FileLogStore({ path }) };
    await using node = await Holdfast.start({ ...options, machines: { sum } });
    await node.machine(sum).propose(7);
  }
  const unknown = await runCli(['recover', '--data', own]);
  assert.match(
    unknown.stderr,
    /is not a data directory: .* For a store object, call `backupStore` in its program/,
  );
  const lacking = await runCli(['recover', '--data', join(directory, 'like-serve')]);
  assert.match(
    lacking.stderr,
    /uses machine sum, version 1; .*: give --machines the file that exports/,
  );
});
