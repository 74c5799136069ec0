/** Simulated nodes whose settings are changed one after the other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawSettingChanges } from '../../jepsen-lite/faults/setting-changes.ts';
import { createRandom, RandomSource } from '../../jepsen-lite/simulation/random.ts';

const NODES = ['n1', 'n2', 'n3'];
const targets = { nodes: NODES, clients: 1, faultsMs: 60_000, electionTimeoutMs: 150 };
const initial = { electionTimeoutMs: 150, heartbeatMs: 30, tickMs: 15 };

test('[JEPSEN-29] sometimes all but the leader, which is cut off, get new settings at once', () => {
  const dice = new RandomSource(createRandom(2));
  const faults = drawSettingChanges(dice, { ...targets, clocksMayPart: false }, initial);
  const all = faults.some((fault) => {
    if (fault.type !== 'partition') return false;
    const soon = faults.filter(({ type, atMs }) => {
      return type === 'settings' && atMs >= fault.atMs && atMs < fault.atMs + 0.4 * 150;
    });
    return soon.length === NODES.length - 1;
  });
  assert.ok(all);
});

test('[JEPSEN-29] nodes get new settings one by one, and lead with them meanwhile', () => {
  const dice = new RandomSource(createRandom(1));
  const faults = drawSettingChanges(dice, { ...targets, clocksMayPart: false }, initial);
  const changes = faults.filter((fault) => fault.type === 'settings');
  const first = changes.slice(0, 3);
  assert.deepEqual(first.map(({ node }) => node).toSorted(), NODES);
  for (const { settings } of first) assert.deepEqual(settings, first[0]!.settings);
  const timeouts = new Set(changes.map(({ settings }) => settings.electionTimeoutMs));
  assert.ok(timeouts.size > 1, 'patience changes');
  for (const { settings } of changes) assert.ok(settings.heartbeatMs <= 30, 'all hear a leader');
  const led = faults.filter((fault, i) => {
    return fault.type === 'transfer' && faults[i + 1]?.type === 'partition';
  });
  assert.ok(led.length > 0, 'some lead, and are cut off then');
});
