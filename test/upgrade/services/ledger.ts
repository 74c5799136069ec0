/** A file in which the processes of a service note what Holdfast has acknowledged to them. */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync } from 'node:fs';

/** `counted`: an increment under the lock. `added` and `ran`: the job for that count. */
type Event =
  | { readonly type: 'counted'; readonly count: number; readonly token: number }
  | { readonly type: 'added' | 'ran'; readonly count: number };

export type Note = Event & { readonly pid: number };

export function note(file: string, event: Event): void {
  appendFileSync(file, `${JSON.stringify({ ...event, pid: process.pid })}\n`);
}

export function notesIn(file: string): Note[] {
  const lines = readFileSync(file, { encoding: 'utf8', flag: 'a+' }).split('\n');
  return lines.slice(0, -1).map((line) => JSON.parse(line) as Note);
}

export function countsOf(notes: readonly Note[], type: Note['type']): number[] {
  return notes.filter((one) => one.type === type).map(({ count }) => count);
}

/** A killed process may not have noted its last increment, and its runs may be repeated. */
export function checkNotes(notes: readonly Note[], killed: ReadonlySet<number>): void {
  const increments = notes.filter((one) => one.type === 'counted');
  let last = { count: 0, token: 0 };
  for (const next of increments) {
    assert.ok(next.count > last.count, `a write is lost: ${next.count} follows ${last.count}`);
    assert.ok(next.token > last.token, `token ${next.token} follows ${last.token}`);
    last = next;
  }
  const unnoted = last.count - increments.length;
  assert.ok(unnoted <= killed.size, `${unnoted} increments were not acknowledged`);
  const ofSurvivors = notes.filter(({ pid }) => !killed.has(pid));
  const runs = countsOf(ofSurvivors, 'ran');
  assert.equal(new Set(runs).size, runs.length, 'a job has run twice');
}
