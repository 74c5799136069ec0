/**
 * A run of a log store alone: random work with kills, and a share of the conformance suite's cases
 * that need no second process. Simulated clusters do not run the code of these stores.
 */
import { messageOf } from '../../src/base/index.ts';
import { defineBoundaries } from '../../src/log-store/conformance/boundaries.ts';
import { defineMethods } from '../../src/log-store/conformance/methods.ts';
import {
  afterRecovery,
  applied,
  assertModel,
  EMPTY_MODEL,
  lastIndexOf,
  perform,
  randomOperation,
  type Model,
  type Operation,
} from '../../src/log-store/conformance/model.ts';
import { Random } from '../../src/log-store/conformance/random.ts';
import { defineReuse } from '../../src/log-store/conformance/reuse.ts';
import { Rig, snapshotMeta, type Define } from '../../src/log-store/conformance/rig.ts';
import { defineSnapshots } from '../../src/log-store/conformance/snapshots.ts';
import type { RunSummary } from '../simulation/run-summary.ts';
import { Violations } from '../simulation/violations.ts';
import { bytesKind, fileKind, type StoreKind } from './kinds.ts';

/** Each seed has one of this many shares of the cases, for one of the two kinds of stores. */
const SHARES = 6;
const WALKS = 4;
const STEPS = 25;

type Case = Parameters<Define>;

export async function runStores({ seed }: { readonly seed: number }): Promise<RunSummary> {
  const kind = seed % 2 === 1 ? await fileKind() : bytesKind();
  const random = new Random(seed);
  const walk: Case = ['random work with kills', (rig) => workWithKills(rig, kind, random)];
  const share = conformanceCases().filter((_, at) => at % SHARES === (seed >> 1) % SHARES);
  const cases = [...Array.from({ length: WALKS }, () => walk), ...share];
  const violations = new Violations(() => 0);
  for (const [name, run] of cases) {
    const rig = new Rig({ create: kind.create });
    try {
      await run(rig);
      rig.findings.assertNone();
    } catch (error) {
      violations.report('store-contract', `${kind.name} fails "${name}": ${messageOf(error)}`);
    }
    await rig.dispose();
    if (violations.isOver) break;
  }
  const size = { nodes: 1, faults: 0, operations: cases.length, durationMs: 0 };
  return { violation: violations.first, situations: {}, ...size };
}

function conformanceCases(): readonly Case[] {
  const cases: Case[] = [];
  const define: Define = (...one) => void cases.push(one);
  defineMethods(define, false);
  defineBoundaries(define);
  defineSnapshots(define);
  defineReuse(define);
  return cases;
}

/** A store must hold what it has acknowledged, whether it is closed or its process is killed. */
export async function workWithKills(rig: Rig, kind: StoreKind, random: Random): Promise<void> {
  let directory = rig.directory();
  let store = await rig.open(directory);
  let model = EMPTY_MODEL;
  for (let step = 0; step < STEPS; step++) {
    const isReceived = random.chance(0.1);
    const maxBytes = random.chance(0.05) ? 40_000 : 300;
    const operation = isReceived
      ? receivedSnapshot(random, model)
      : randomOperation(random, model, maxBytes);
    await perform(store, operation);
    model = applied(model, operation);
    if (isReceived || random.chance(0.3)) {
      if (random.chance(0.7)) kind.copy(directory, (directory = rig.shared()));
      await store.close();
      store = await rig.open(directory);
      model = afterRecovery(model);
    }
    await assertModel(store, model);
  }
}

/** A snapshot from a leader, beyond the log. */
function receivedSnapshot(random: Random, model: Model): Operation {
  const term = model.entries.at(-1)?.term ?? model.snapshot?.meta.term;
  const meta = snapshotMeta(lastIndexOf(model) + random.between(1, 3), term);
  return { type: 'snapshot', meta, data: random.bytes(random.between(0, 300)) };
}
