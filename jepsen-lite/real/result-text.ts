/** Formats the result of a run on real processes as text. */
import { coverageLines } from '../report/coverage.ts';
import { outcomeOf } from '../simulation/outcome.ts';
import type { RunRecord } from '../simulation/run-record.ts';
import {
  explanationLines,
  healingLine,
  idleFaultLines,
  outcomeLine,
} from '../simulation/run-text.ts';
import { NOT_FOR_HOLDERS, NOT_FOR_STORE_MODULES, powerLossOf } from './not-tested.ts';
import type { RealOptions } from './options.ts';
import { NOT_FOR_MACHINES } from './own-machine/own-machine.ts';
import { isStoreModule } from './store-module.ts';

/** The outcome of a run, and what it has tested and left out. */
export function resultLines(record: RunRecord, options: RealOptions): readonly string[] {
  const { violation } = record;
  const details = [
    healingLine(record),
    ...coverageLines(record),
    ...idleFaultLines(record),
    ...(outcomeOf(record) === 'passed' ? [] : [`a similar run: ${record.replay}`]),
    ...scopeLines(record, options),
  ];
  return [
    `${outcomeLine(record)}${options.signal?.aborted === true ? ' (interrupted)' : ''}`,
    ...(violation === undefined ? [] : explanationLines(violation)),
    ...details.map((line) => `  ${line}`),
  ];
}

function scopeLines(record: RunRecord, { store, machine, besides }: RealOptions): string[] {
  const lines = [`store: ${store}`];
  for (const { promise, verdict } of record.results) {
    lines.push(`${verdict.type === 'unknown' ? 'not decided' : 'checked'}: ${promise}`);
  }
  if ((machine ?? besides)?.test.earlier !== undefined && outcomeOf(record) === 'passed') {
    lines.push('all nodes were upgraded under faults, and the newer version came into force');
  }
  if (besides !== undefined) lines.push(`left out: ${NOT_FOR_HOLDERS}`);
  if (machine !== undefined) lines.push(`left out: ${NOT_FOR_MACHINES.join('; ')}`);
  if (isStoreModule(store)) lines.push(`left out: ${NOT_FOR_STORE_MODULES}`);
  return [...lines, `left out: ${powerLossOf(store)}`];
}
