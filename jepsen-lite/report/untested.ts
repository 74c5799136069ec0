/** The things that a run did not test, which its report lists too. */
import type { Fault } from '../faults/fault.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import { SITUATIONS_OF_FAULTS } from '../simulation/sometimes.ts';
import { failingCalls } from '../simulation/vacuity.ts';
import { faultWords, rareOf } from './coverage.ts';
import { FAULT_FAMILIES, hadEffect } from './fault-text.ts';
import { situationText } from './record-text.ts';

export interface UntestedGroup {
  readonly title: string;
  readonly items: readonly string[];
}

/** The groups that have items, the most important first. */
export function untestedOf(record: RunRecord): readonly UntestedGroup[] {
  const rare = record.harness === 'real' ? rareOf(record).filter(({ count }) => count > 0) : [];
  const groups = [
    { title: 'Not checked', items: unchecked(record) },
    { title: 'Calls that never succeeded', items: failingCalls(record.history) },
    { title: 'Faults that never acted', items: absentFaults(record) },
    { title: 'Too rare to mean anything', items: rare.map((one) => `${one.what} (${one.count})`) },
    { title: 'Situations that never occurred', items: absentSituations(record) },
    { title: 'Beyond this kind of run', items: record.notTested },
  ];
  return groups.filter(({ items }) => items.length > 0);
}

function unchecked({ results, history }: RunRecord): readonly string[] {
  const items = results.flatMap(({ checker, verdict }) => {
    return verdict.type === 'unknown' ? [`${checker} gave no verdict: ${verdict.why}`] : [];
  });
  if (results.length === 0) items.push('no checker looked at the history');
  if (history.length === 0) items.push('no client made a call');
  return items;
}

/**
 * Lists the possible fault kinds that never took effect. The reasons appear elsewhere, below the
 * table of faults.
 */
function absentFaults({ faults, possibleFaults, harness }: RunRecord): readonly string[] {
  const met = new Set(faults.filter(hadEffect).map(({ fault }) => fault.type));
  const possible = new Set(possibleFaults ?? (Object.keys(FAULT_FAMILIES) as Fault['type'][]));
  return [...possible]
    .filter((type) => !met.has(type))
    .map((type) => {
      const drawn = faults.filter(({ fault }) => fault.type === type).length;
      const words = faultWords(type, { harness });
      return drawn === 0 ? words : `${words} (drawn ${drawn}×, without effect)`;
    });
}

function absentSituations({ harness, sometimes }: RunRecord): readonly string[] {
  // Skip the counters that stand for faults, since `absentFaults` lists those.
  const named: readonly string[] = harness === 'real' ? Object.values(SITUATIONS_OF_FAULTS) : [];
  const names = Object.keys(sometimes).filter((name) => sometimes[name] === 0);
  return names.filter((name) => !named.includes(name)).map(situationText);
}
