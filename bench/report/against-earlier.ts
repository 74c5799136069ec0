/** Compares each row with the same row of an earlier build. */
import { isRate, ratio, type Row } from '../measure/figures.ts';
import { nameOfEarlier, type Family } from '../rows/family.ts';

export interface Change {
  /** The family and the point, such as `put, 100 in flight`. */
  readonly row: string;
  readonly store: string;
  /** Our speed as a multiple of the earlier build's, so below 1 if we are behind. */
  readonly speed: number;
  /** The processor time of servers and client for one operation, as a multiple of the earlier. */
  readonly processorTime: number | undefined;
}

export function changesSince(
  version: string,
  families: readonly Pick<Family, 'name' | 'headline'>[],
  rows: readonly Row[],
): Change[] {
  return rows.flatMap((row) => {
    const { family, point, contestant: store } = row;
    const name = nameOfEarlier(store, version);
    const earlier = rows.find(
      (one) => one.family === family && one.point === point && one.contestant === name,
    );
    if (earlier === undefined) return [];
    const { headline } = families.find((one) => one.name === family)!;
    const speed = isRate(headline) ? ratio(row, earlier, headline) : ratio(earlier, row, headline);
    const processorTime = ratio(withTotal(row), withTotal(earlier), 'micros');
    return [{ row: `${family}, ${point}`, store, speed: speed ?? 0, processorTime }];
  });
}

function withTotal(row: Row): Row {
  const runs = row.runs.map(({ micros, serverMicros = micros, clientMicros = 0 }) =>
    serverMicros === undefined ? {} : { micros: serverMicros + clientMicros },
  );
  return { ...row, runs };
}
