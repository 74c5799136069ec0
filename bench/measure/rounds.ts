/**
 * Measures contestants in rounds, one after the other and repeatedly, so that changes on the
 * machine affect all alike.
 */
import type { Figures, Row } from './figures.ts';

export interface Point {
  readonly label: string;
  /** The point as a number, if it is drawn. */
  readonly x?: number;
}

/** A system to be measured. It starts before the first round and stops after the last. */
export interface Contestant<P extends Point> {
  readonly name: string;
  measure(point: P, run: number): Promise<Figures>;
  stop(): Promise<void>;
}

export interface Rounds<P extends Point> {
  readonly family: string;
  readonly points: readonly P[];
  readonly contestants: readonly Contestant<P>[];
  readonly runs: number;
  /** Called for every row after its last run. */
  readonly onRow: (row: Row) => void;
  /** Called when a contestant failed at a point; it is not measured there again. */
  readonly onFailure: (what: string, error: unknown) => void;
}

export async function inRounds<P extends Point>(rounds: Rounds<P>): Promise<void> {
  const { family, points, contestants, runs } = rounds;
  for (const point of points) {
    const results = contestants.map((contestant) => ({
      contestant,
      figures: [] as Figures[],
      failed: false,
    }));
    for (let run = 0; run < runs; run++) {
      for (const result of results.filter((one) => !one.failed)) {
        try {
          result.figures.push(await result.contestant.measure(point, run));
        } catch (error) {
          result.failed = true;
          rounds.onFailure(`${family}, ${point.label}, ${result.contestant.name}`, error);
        }
      }
    }
    for (const { contestant, figures, failed } of results) {
      if (failed) continue;
      const { label, x } = point;
      rounds.onRow({ family, point: label, x, contestant: contestant.name, runs: figures });
    }
  }
}
