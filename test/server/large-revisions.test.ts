/** Revisions that change so many keys that a node dispatches their events in several turns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { encoded, put } from './support/registry.ts';
import { WatchModel, type WatchRun } from './support/watch-model.ts';

const KEYS = 6_000;

const deleteAll = encoded({
  type: 'txn',
  compares: [],
  success: [{ type: 'deleteRange', start: 'a/', end: 'a0' }],
  failure: [],
});

/** The number of events in each revision that a watch was sent since its start. */
function counts({ target }: WatchRun): number[] {
  return target.revisions.map(({ events }) => events.length);
}

test('[WATCH-81] a revision with very many changes reaches each watch whole and once', () => {
  const model = new WatchModel({}, { maxPayloadBytes: 10_000_000, windowBytes: 10_000_000 });
  for (let i = 0; i < KEYS; i++) model.apply(put(`a/${i}`, 'x'));
  while (model.hub.isBehind) model.hub.dispatch();
  const all = model.watch({ start: '', end: undefined });
  const one = model.watch({ start: 'a/7', end: 'a/7\0' });
  const other = model.watch({ start: 'b/', end: 'b0' });
  model.apply(deleteAll, put('b/1', 'y'));
  // A watch opens during the dispatch, and reads the same revision from history.
  model.hub.dispatch();
  const late = model.watch({ start: 'a/', end: 'a0' }, model.registry.view.revision - 1);
  const next = model.watch({ start: '', end: undefined });
  let turns = 1;
  for (; model.hub.isBehind; turns++) model.hub.dispatch();
  assert.ok(turns > 2, `${turns} turns`);
  model.schedule.drain();
  assert.deepEqual([all, one, other, late, next].map(counts), [[KEYS, 1], [1], [1], [KEYS], []]);
  model.apply(put('a/7', 'z'));
  model.hub.dispatch();
  model.schedule.drain();
  assert.deepEqual(
    [all, one, late, next].map((run) => counts(run).at(-1)),
    [1, 1, 1, 1],
  );
});

test('[WATCH-81] a live watch gets a large revision that leaves history at once', () => {
  const limits = { historyBytes: 20_000 };
  const model = new WatchModel(limits, { maxPayloadBytes: 10_000_000, windowBytes: 10_000_000 });
  // From the second level on, the newest revision stays until the next one.
  model.registry.levelRaised(NEWEST_LEVEL, { index: 0, term: 1, time: 0 });
  for (let i = 0; i < KEYS; i++) model.apply(put(`a/${i}`, 'x'));
  while (model.hub.isBehind) model.hub.dispatch();
  const run = model.watch({ start: 'a/', end: 'a0' });
  model.apply(deleteAll);
  while (model.hub.isBehind) model.hub.dispatch();
  model.apply(put('b/1', 'y'), put('b/2', 'y'));
  while (model.hub.isBehind) model.hub.dispatch();
  model.schedule.drain();
  assert.deepEqual(counts(run), [KEYS]);
});

test('[WATCH-81] a watch that comes while parts are read changes nothing for others', () => {
  const model = new WatchModel({}, { maxPayloadBytes: 10_000_000, windowBytes: 10_000_000 });
  for (let i = 0; i < KEYS; i++) model.apply(put(`a/${i}`, 'x'));
  while (model.hub.isBehind) model.hub.dispatch();
  const all = model.watch({ start: '', end: undefined });
  const range = { start: 'a/', end: 'a0' };
  model.apply(deleteAll);
  model.hub.dispatch();
  const next = model.watch(range);
  while (model.hub.isBehind) model.hub.dispatch();
  const resumed = model.watch(range, model.registry.view.revision);
  model.schedule.drain();
  assert.deepEqual([all, next, resumed].map(counts), [[KEYS], [], [KEYS]]);
});

test('[WATCH-81] a large revision stays whole while it is read, whatever follows it', () => {
  const limits = { historyRevisions: 100 };
  const model = new WatchModel(limits, { maxPayloadBytes: 10_000_000, windowBytes: 10_000_000 });
  for (let i = 0; i < KEYS; i++) model.apply(put(`a/${i}`, 'x'));
  while (model.hub.isBehind) model.hub.dispatch();
  const run = model.watch({ start: 'a/', end: 'a0' });
  model.apply(deleteAll);
  model.hub.dispatch();
  for (let i = 0; i < 600; i++) model.apply(put(`b/${i}`, 'y'));
  while (model.hub.isBehind) model.hub.dispatch();
  model.schedule.drain();
  const events = run.target.revisions.flatMap((revision) => revision.events);
  assert.equal(new Set(events.map(({ record }) => record.key)).size, KEYS);
  assert.ok(events.every(({ type, previous }) => type === 'delete' && previous !== undefined));
});

/** Counts how often the hub looks for changes in history. */
function countSearches({ registry }: WatchModel): () => number {
  let count = 0;
  const search = registry.feed.eventsSince.bind(registry.feed);
  registry.feed.eventsSince = (...range) => {
    count++;
    return search(...range);
  };
  return () => count;
}

function watchEachKey(model: WatchModel, from: number): WatchRun[] {
  return Array.from({ length: 300 }, (_, i) =>
    model.watch({ start: `a/${i}`, end: `a/${i}\0` }, from),
  );
}

test('[WATCH-81] watches of single keys are sent a large revision without a search', () => {
  const model = new WatchModel();
  for (let i = 0; i < KEYS; i++) model.apply(put(`a/${i}`, 'x'));
  while (model.hub.isBehind) model.hub.dispatch();
  const runs = watchEachKey(model, 0);
  const searches = countSearches(model);
  model.apply(deleteAll);
  while (model.hub.isBehind) model.hub.dispatch();
  assert.ok(runs.every((run) => counts(run).join() === '1'));
  assert.equal(searches(), 0);
});

test('[WATCH-60] few watches search a large revision in the same turn', () => {
  const model = new WatchModel({}, { sliceBytes: 64 * 1024 });
  for (let i = 0; i < KEYS; i++) model.apply(put(`a/${i}`, 'x'));
  model.apply(deleteAll);
  while (model.hub.isBehind) model.hub.dispatch();
  const runs = watchEachKey(model, model.registry.view.revision);
  const searches = countSearches(model);
  model.schedule.step();
  assert.ok(searches() <= 4, `${searches()} searches`);
  model.schedule.drain();
  assert.ok(runs.every((run) => counts(run).join() === '1'));
});
