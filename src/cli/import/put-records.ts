/** Puts the records of an import concurrently, and retries while there is no leader. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '../../base/index.ts';
import { usageError } from '../exit.ts';
import type { Progress } from '../progress.ts';
import type { ImportRecord, Numbered } from './record.ts';

export type Put = (record: ImportRecord) => Promise<unknown>;

export interface ImportTotals {
  acknowledged: number;
  failed: number;
  bad: number;
  firstError: unknown;
  /**
   * Whether the import has stopped because the cluster was unavailable for longer than `--wait`.
   */
  stopped: boolean;
}

/** The error codes with which a put fails while the cluster is unavailable. */
const UNAVAILABLE_CODES: ReadonlySet<string> = new Set([
  'no-quorum',
  'no-leader',
  'not-leader',
  'transferring',
  'connection-lost',
  'timeout',
  'overloaded',
  'session-expired',
]);
const RETRY_DELAY_MS = 200;

/**
 * Retries a put that failed because the cluster was unavailable, until no put has succeeded for
 * `waitMs`. That is safe, since putting a record twice gives the same key and value.
 */
export function retryingPut(put: Put, waitMs: number): Put {
  let lastSuccess = performance.now();
  return async (record) => {
    for (;;) {
      try {
        await put(record);
        lastSuccess = performance.now();
        return;
      } catch (error) {
        if (!isUnavailable(error) || performance.now() - lastSuccess >= waitMs) throw error;
        await sleep(RETRY_DELAY_MS);
      }
    }
  };
}

function isUnavailable(error: unknown): boolean {
  return error instanceof HoldfastError && UNAVAILABLE_CODES.has(error.code);
}

export async function putRecords(
  records: AsyncIterable<Numbered>,
  concurrency: number,
  put: Put,
  progress: Progress,
  started: number,
): Promise<ImportTotals> {
  const totals: ImportTotals = {
    acknowledged: 0,
    failed: 0,
    bad: 0,
    firstError: undefined,
    stopped: false,
  };
  const slots = createSlots(concurrency);
  const putOne = (record: ImportRecord): void => {
    void put(record)
      .then(
        () => void totals.acknowledged++,
        (error: unknown) => {
          totals.failed++;
          totals.firstError ??= error;
          totals.stopped ||= isUnavailable(error);
        },
      )
      .finally(() => slots.give());
    progress.update(() => progressLine(totals, started));
  };
  try {
    for await (const { line, parsed } of records) {
      if (parsed.type === 'bad') {
        totals.bad++;
        totals.firstError ??= usageError(`line ${line}: ${parsed.reason}`);
      }
      if (parsed.type !== 'record') continue;
      await slots.take();
      if (totals.stopped) {
        slots.give();
        break;
      }
      putOne(parsed.record);
    }
  } catch (error) {
    // The input cannot be read any further. Count that as one bad record.
    totals.bad++;
    totals.firstError ??= error;
  }
  await slots.allFree();
  return totals;
}

interface Slots {
  /** Resolves once one more concurrent put may start. Only one caller may wait at a time. */
  take(): Promise<void>;
  give(): void;
  allFree(): Promise<void>;
}

function createSlots(count: number): Slots {
  let free = count;
  let wake: (() => void) | undefined;
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  };
  return {
    take: async () => {
      await until(() => free > 0);
      free--;
    },
    give: () => {
      free++;
      wake?.();
    },
    allFree: () => until(() => free === count),
  };
}

export function progressLine(totals: ImportTotals, started: number): string {
  const seconds = (performance.now() - started) / 1000;
  const rate = Math.round(totals.acknowledged / Math.max(seconds, 0.001));
  const lost = totals.failed + totals.bad;
  const failures = lost === 0 ? '' : `, ${lost} not imported`;
  return `${totals.acknowledged} acknowledged in ${seconds.toFixed(1)} s (${rate}/s)${failures}`;
}
