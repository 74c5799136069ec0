/** What etcd's clients notice when the cluster compacts its history by itself. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Draft } from '../../src/gateways/etcd/api/index.ts';
import { bytes, served, text } from './support/node.ts';

const KEPT = 4;
const both = served({ limits: { historyRevisions: KEPT } });

async function write(key: string): Promise<number> {
  return (await both().etcd.call('Put', { key: bytes(key) })).header!.revision;
}

async function remove(key: string): Promise<void> {
  await both().etcd.call('DeleteRange', { key: bytes(key) });
}

/** Changes other keys until all earlier revisions are compacted. */
async function outdate(): Promise<void> {
  for (let i = 0; i < KEPT; i++) {
    await write('busy');
    await remove('busy');
  }
}

/** Watches a prefix from a revision, and returns the keys that it gets up to a new put. */
async function resume(prefix: string, from: number): Promise<readonly string[] | 'compacted'> {
  const range: Draft<'WatchCreateRequest'> = {
    key: bytes(`${prefix}/`),
    range_end: bytes(`${prefix}0`),
  };
  const watch = both().etcd.open('Watch');
  watch.send({ create_request: { ...range, start_revision: from } });
  assert.equal((await watch.next()).created, true);
  await write(`${prefix}/new`);
  const keys: string[] = [];
  let isCompacted = false;
  while (!isCompacted && !keys.includes('new')) {
    const { events, compact_revision: compacted } = await watch.next();
    keys.push(...events.map(({ kv }) => text(kv?.key).slice(prefix.length + 1)));
    isCompacted = compacted > 0;
  }
  watch.cancel();
  return isCompacted ? 'compacted' : keys;
}

test('[ETCD-762] a watch that has missed nothing resumes from a compacted revision', async () => {
  await write('quiet/gone');
  await remove('quiet/gone');
  const from = (await write('quiet/old')) + 1;
  await outdate();
  await write('quiet/recent');
  assert.deepEqual(await resume('quiet', from), ['recent', 'new']);
});

test('[ETCD-762] such a watch gets the puts of its first revision', async () => {
  const from = await write('first/old');
  await outdate();
  assert.deepEqual(await resume('first', from), ['old', 'new']);
});

test('[ETCD-762] a watch that has missed a put or a delete ends as compacted', async () => {
  await write('deleted/1');
  const from = await write('elsewhere');
  await write('put/1');
  await remove('deleted/1');
  await outdate();
  assert.equal(await resume('put', from), 'compacted');
  assert.equal(await resume('deleted', from), 'compacted');
});

test('[ETCD-762] a compaction on request ends a quiet watch, too', async () => {
  const from = await write('elsewhere');
  await both().node.registry.compact(await write('elsewhere'));
  assert.equal(await resume('asked', from), 'compacted');
});

test('[ETCD-763] a client that compacts decides how much history there is', async () => {
  const { etcd } = both();
  const early = await write('elsewhere');
  const revision = await write('elsewhere');
  await outdate();
  await etcd.call('Compact', { revision });
  await assert.rejects(etcd.call('Compact', { revision }), { code: 11 });
  assert.equal(await resume('decided', early), 'compacted');
  const kept = await write('kept');
  await outdate();
  assert.equal((await etcd.call('Range', { key: bytes('kept'), revision: kept })).count, 1);
});
