/** The rows of the gate, and the choice of a new cluster's state. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { decide, type Candidate } from '../../src/backups/gate.ts';
import * as standing from '../../src/backups/standing.ts';
import { chooseOrigin, WITHOUT_PEERS } from '../../src/replica/index.ts';
import { withSwitches, type Condition } from '../support/conditions.ts';
import { LOSS_ROWS } from './backup-gate-loss-rows.ts';
import { ROWS } from './backup-gate-rows.ts';
import { storage } from './backup-gate-storage.ts';
import { VOLUME_ROWS } from './backup-gate-volume-rows.ts';

const NEWCOMER: Candidate = {
  ...WITHOUT_PEERS,
  node: 'none',
  log: undefined,
  claim: undefined,
  secrets: ['s'],
  rank: 1,
  mayTakeAnyRank: false,
  isPreview: false,
  copySign: undefined,
  tenancy: 'unproved',
  mayYield: true,
  adopts: undefined,
  platform: '',
  environmentId: '',
};

/** Returns the rows for which this gate decides something else. */
function wrongRows(gate: typeof decide): string[] {
  return [...ROWS, ...LOSS_ROWS, ...VOLUME_ROWS].flatMap(([name, look, own, expected]) => {
    const fields = Object.entries({ ...gate(look, { ...NEWCOMER, ...own }), successor: '' });
    const words = fields.flatMap(([key, value]) => (Object.is(value, true) ? key : value || []));
    return words.join(' ') === expected ? [] : `${name}: ${words.join(' ')}, not ${expected}`;
  });
}

/** The facts that only other callers than the gate ask for. Each should be true. */
function otherFacts({ addsNothing, lastOwner }: typeof standing): boolean[] {
  const adds = (backup: string, index: number, clusterId = 'a') =>
    !addsNothing(storage([{ clusterId: 'a' }], [backup]), { clusterId, term: 1, index });
  return [
    adds('1-1-10', 11),
    adds('1-1-10', 5, 'b'),
    !adds('1-1-10', 10),
    !adds('1-1-10', 0, 'b'),
    !adds('1-1-10-final', 11),
    lastOwner(storage([], [])) === undefined,
  ];
}

test('[AUTO-9] a survivor saves its log only if that adds to the backups', () => {
  assert.equal(otherFacts(standing).indexOf(false), -1);
});

test('[AUTO-4] [AUTO-16] [AUTO-17] [AUTO-19] [AUTO-22] [DURABLE-3] the rows of the gate', () => {
  assert.deepEqual(wrongRows(decide), []);
});

test('each condition of the gate decides a row', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-gate-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const conditions: Condition[] = [];
  for (const name of ['gate', 'standing']) {
    const url = new URL(`../../src/backups/${name}.js`, import.meta.url);
    const source = withSwitches(readFileSync(url, 'utf8'), conditions).replaceAll(
      /from ["'](\..*)["']/g,
      (_, path) =>
        `from '${path === './standing.js' ? './standing.mjs' : new URL(path, url).href}'`,
    );
    writeFileSync(join(folder, `${name}.mjs`), source);
  }
  const gate = await import(pathToFileURL(join(folder, 'gate.mjs')).href);
  const facts = await import(pathToFileURL(join(folder, 'standing.mjs')).href);
  const passes = () => wrongRows(gate.decide).length === 0 && !otherFacts(facts).includes(false);
  assert.ok(passes());
  assert.ok(conditions.length > 100);
  const unnoticed = conditions.filter(({ without }) => {
    try {
      return without(passes);
    } catch {
      return false;
    }
  });
  const texts = unnoticed.map(({ text }) => text).join('\n');
  assert.ok(texts === '', `give each a row, or delete it:\n${texts}`);
});

test('[AUTO-3] [AUTO-6] a backup goes before a file', () => {
  const origins = [0, 1, 2, 3].map((n) => chooseOrigin({ hasFile: n % 2 === 1, hasBackup: n > 1 }));
  assert.deepEqual(origins, ['empty', 'file', 'backup', 'backup']);
});
