/// <reference types="node" preserve="true" />
/**
 * `holdfast/conformance`: checks a log store against the whole contract.
 *
 * @example
 * import { test } from 'node:test';
 * import { testLogStore } from 'holdfast/conformance';
 * import { createStore } from './my-store.js';
 *
 * const module = new URL('./my-store.js', import.meta.url);
 * testLogStore({ test, create: createStore, module });
 */
import { invalid, optionNames, checkKnownOptions } from '../../base/index.ts';
import { defineBoundaries } from './boundaries.ts';
import { defineCrashes } from './crashes.ts';
import { defineDamage } from './damage.ts';
import { destroyData, locateData, type DataLocation } from './data-location.ts';
import { defineModelCases } from './model-cases.ts';
import { reportNotTested } from './not-tested.ts';
import type { ConformanceOptions, DurableStoreOptions } from './options.ts';
import { defineRecorded } from './recorded/cases.ts';
import { defineReuse } from './reuse.ts';
import { Rig, type Define } from './rig.ts';
import { defineSnapshots } from './snapshots.ts';
import { defineSpace } from './space.ts';
import { defineMethods } from './methods.ts';

const NAMES = optionNames<DurableStoreOptions>({
  test: true,
  create: true,
  long: true,
  durable: true,
  module: true,
  exportName: true,
  damage: true,
  systemCalls: true,
  freesSpaceWithinBytes: true,
});

const ELSEWHERE = 'the store keeps its data outside the directory given to it';
const DAMAGE_REMEDY = 'With the option `damage`, the suite damages records where they are';
const DISK_REMEDY =
  'Check yourself that a write is durable when it resolves, and fails with disk-full without space';

/**
 * Registers every case with `options.test`. A case fails by rejecting. Its directories are created
 * in the system's temporary directory and removed afterwards. If the store is built on a
 * `BlockMedium`, each call of that driver is compared with a model, and a failure names the method.
 * If it keeps its data elsewhere, as on a database server, the cases that need its files report
 * `not tested`.
 */
export function testLogStore(options: ConformanceOptions): void {
  checkKnownOptions('testLogStore', options, NAMES);
  const { freesSpaceWithinBytes: limit } = options as DurableStoreOptions;
  if (limit !== undefined && !(Number.isSafeInteger(limit) && limit > 0)) {
    throw invalid('testLogStore: freesSpaceWithinBytes must be a whole number above 0');
  }
  const long = options.long ?? process.env['HOLDFAST_CONFORMANCE_LONG'] !== undefined;
  let location: Promise<DataLocation> | undefined;
  const isElsewhere = async (): Promise<boolean> =>
    options.durable !== false && (await (location ??= locateData(options.create))) === 'elsewhere';
  const define: Define = (name, run) => {
    // A rest parameter keeps the arity at 0: Jest and Mocha treat a first parameter as a callback.
    options.test(name, async (...[context]: unknown[]) => {
      const rig = new Rig(options);
      try {
        await run(rig).catch((error: unknown) => {
          throw rig.findings.explained(error);
        });
        rig.findings.assertNone();
        for (const gap of rig.gaps) reportNotTested(context, gap);
      } finally {
        await rig.dispose(async (directory) => {
          if (!(await isElsewhere())) return;
          await destroyData((path) => rig.create(rig.shared(path)), directory);
        });
      }
    });
  };
  /** Defines cases that change or replace the store's files, and so need its data to be there. */
  const onFiles =
    (what: string, remedy: string): Define =>
    (name, run) =>
      define(name, async (rig) => {
        if (await isElsewhere()) rig.gaps.push(`${what}, because ${ELSEWHERE}. ${remedy}`);
        else await run(rig);
      });
  defineMethods(define, options.durable !== false);
  defineBoundaries(define);
  defineSnapshots(define);
  defineModelCases(define, long);
  defineReuse(define);
  // Report what the options skip as the name of an empty case, since every runner prints names.
  const leaveOut = (what: string): void => define(`not tested: ${what}`, async () => {});
  if (options.durable === false) {
    return leaveOut('kills, power cuts, disk faults, damage and space, because of durable: false');
  }
  defineSpace(define, isElsewhere, limit);
  defineDamage(define, onFiles('damage', DAMAGE_REMEDY), options);
  defineCrashes(define, options, long);
  if (options.systemCalls !== false) {
    return defineRecorded(onFiles('power cuts and disk faults', DISK_REMEDY), options, long);
  }
  leaveOut('syncs, power cuts, short writes and a full disk, because of systemCalls: false');
}

export type {
  ConformanceOptions,
  CreateStore,
  DurableStoreOptions,
  VolatileStoreOptions,
} from './options.ts';
