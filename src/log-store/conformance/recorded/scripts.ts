/** The sequences of calls that recorded processes make. Each script starts with a new store. */
import type { Step } from './steps.ts';

export type Line =
  | Step
  /** Calls that start `pauseMs` apart, without waiting for the earlier ones to finish. */
  | { readonly overlapping: readonly Step[]; readonly pauseMs: number }
  /** A call that is made, and awaited, while a large snapshot is half saved. */
  | { readonly duringSnapshot: Step };

export interface Script {
  readonly lines: readonly Line[];
  /** Whether the script repeats itself, so that only crashes of a new kind are worth trying. */
  readonly isRepetitive?: boolean;
}

/** Parses step names without checking them: a wrong name fails the suite's own tests. */
function steps(text: string): Step[] {
  return text.trim().split(/\s+/) as Step[];
}

function times<T>(count: number, lines: readonly T[]): T[] {
  return Array.from({ length: count }, () => lines).flat();
}

const BURST = steps('writeEntry writeEntry writeVote writeEntry truncate append');

/** Every kind of call: in a new log, after a snapshot, and after the store was reopened. */
const EVERY_CALL: readonly Line[] = [
  ...steps(`term vote append writeEntry writeVote emptyEntry membership truncate voteAndEntries
    deleteSuffix replace shorten truncateAll append append snapshot deletePrefix compact
    vote append truncate snapshot append everything emptySnapshot compact term writeEntry
    reopen append reopen vote restart truncate reopen snapshot reopen compact
    manyEntries deleteSuffix replace snapshot deletePrefix snapshot`),
  { overlapping: BURST, pauseMs: 0 },
  { overlapping: BURST, pauseMs: 1 },
];

/**
 * Scripts that vary the first call on a new store, and save snapshots from a leader that replace
 * the log.
 */
const BEGINNINGS: readonly (readonly Line[])[] = [
  steps('append receivedSnapshot truncateAll append receivedSnapshot reopen writeEntry'),
  steps('receivedSnapshot writeEntry receivedSnapshot compact voteAndEntries'),
  [
    ...steps('reopen voteAndEntries largeSnapshot largeEntry truncate'),
    { duringSnapshot: 'writeEntry' },
    'compact',
  ],
];

/**
 * Returns steps that write 1.8 MB in each round and then compact it away. This makes stores start
 * new segments, rewrite their journal, or flush a table.
 */
function growth(rounds: number): Step[] {
  const round = [
    ...times(12, steps('writeEntry')),
    ...times(3, steps('largeEntry largeEntry vote')),
    ...steps('emptySnapshot compact'),
  ];
  return times(rounds, round);
}

export function scripts(long: boolean): Script[] {
  const random: Script = { lines: times(long ? 30 : 8, steps('random')) };
  return [
    ...[EVERY_CALL, ...BEGINNINGS].map((lines) => ({ lines })),
    ...times(long ? 8 : 1, [random]),
    { lines: growth(long ? 12 : 3), isRepetitive: true },
  ];
}

/** Faults are injected into the last step of each list. The steps before it prepare the store. */
export const FAULT_TARGETS: readonly (readonly Step[])[] = [
  steps('append vote'),
  steps('append append'),
  steps('append truncate'),
  steps('append replace'),
  steps('append snapshot compact'),
  steps('append snapshot'),
];

/** Returns calls that trigger a store's rare system calls, so that these get faults too. */
export function rarePaths(long: boolean): Step[] {
  return [...times(140, steps('writeEntry')), ...growth(long ? 12 : 1)];
}
