/** Two replicas that apply the same entries in steps, as a node does. */
import assert from 'node:assert/strict';
import { GCProfiler } from 'node:v8';
import {
  encodeCommand,
  NODE,
  type RegistryCommand,
  type TxnOp,
} from '../../../src/registry/index.ts';
import { BARE_HEADER } from '../../../src/registry/schema/codec/command.ts';
import { Rig } from '../../registry/rig.ts';
import { machines } from './hoarder.ts';

/**
 * Sessions, cached results, permissions and history may exceed the memory limit by their shares.
 */
export const SLACK = 0.35;

export interface Applied {
  readonly result: Uint8Array;
  /** The time of the longest step. See `timed`. */
  readonly stepMs: number;
}

/**
 * Measures the time of `work` itself, as the lower of two upper bounds. The processor time leaves
 * out other processes. The elapsed time less the garbage collections of earlier work leaves out
 * V8's other threads, and pauses that hit any step. Those are the full collections and the first
 * scavenge, which takes from 20 to 400 ms for the same objects in a virtual machine. Work that
 * fills the young generation by itself pays for its further scavenges.
 */
export function timed<T>(work: () => T): { readonly value: T; readonly ms: number } {
  const collections = new GCProfiler();
  collections.start();
  const before = process.cpuUsage();
  const begun = performance.now();
  const value = work();
  let elapsedMs = performance.now() - begun;
  const { user, system } = process.cpuUsage(before);
  const pauses = collections.stop().statistics;
  const firstScavenge = pauses.find(({ gcType }) => gcType === 'Scavenge');
  for (const pause of pauses) {
    if (pause.gcType === 'MarkSweepCompact' || pause === firstScavenge) {
      elapsedMs -= pause.cost / 1000;
    }
  }
  return { value, ms: Math.min(elapsedMs, (user + system) / 1000) };
}

export function applyInSteps(rig: Rig, bytes: Uint8Array): Applied {
  const context = { index: ++rig.index, term: 1, time: ++rig.time };
  const first = timed(() => rig.machine.applyInSteps(bytes, context, true));
  let stepMs = first.ms;
  const steps = first.value;
  if (steps instanceof Uint8Array) return { result: steps, stepMs };
  for (;;) {
    // Reading the clock costs more than most steps, so it is read for those that took a while.
    const begun = performance.now();
    const { value, ms } = timed(() => {
      let step = steps.next();
      while (step.done !== true && performance.now() - begun < 1) step = steps.next();
      return step;
    });
    stepMs = Math.max(stepMs, ms);
    if (value.done === true) return { result: value.value, stepMs };
  }
}

export function ofNode(command: RegistryCommand): Uint8Array {
  return encodeCommand({ ...BARE_HEADER, login: NODE }, command);
}

export function rigAt(level: number): Rig {
  const rig = new Rig({}, machines);
  rig.machine.levelRaised(level, { index: 0, term: 1, time: rig.time });
  const opening = rig.machine.leaderSide.opening();
  for (const command of opening) rig.applyBytes(command);
  return rig;
}

function put(i: number): TxnOp {
  const value = Buffer.from(`${(i * 7919) % 100_003}`);
  return { type: 'put', key: `k/${i}`, value, ttlMs: 0, ephemeral: false };
}

/** Puts `count` keys under `k/`, whose values sort differently from the keys. */
export function fill(rig: Rig, count: number): void {
  for (let from = 0; from < count; from += 1000) {
    const success = Array.from({ length: 1000 }, (_, i) => put(from + i));
    rig.do({ type: 'txn', compares: [], success, failure: [] });
  }
}

export class Replicas {
  readonly first: Rig;
  #second: Rig;

  constructor(first: Rig) {
    this.first = first;
    this.#second = first.restored(first.snapshot());
  }

  /** A chance delay hits one replica, and a step that is long hits both. */
  apply(bytes: Uint8Array): Applied {
    const one = applyInSteps(this.first, bytes);
    const other = applyInSteps(this.#second, bytes);
    assert.ok(Buffer.compare(one.result, other.result) === 0, 'the replicas have the same result');
    // The replicas clean up their history at different paces.
    this.first.machine.feed.skipEvents();
    return { result: one.result, stepMs: Math.min(one.stepMs, other.stepMs) };
  }

  /** Compares the states, and replaces the second replica by one that is restored. */
  compare(): void {
    const snapshot = this.first.snapshot();
    assert.ok(snapshot.equals(this.#second.snapshot()), 'the replicas have the same state');
    this.#second = this.first.restored(snapshot);
    assert.equal(this.#second.machine.view.freeBytes, this.first.machine.view.freeBytes);
  }
}
