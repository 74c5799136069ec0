/** Runs a child process with the preloaded library, and reads its trace. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Child, type ChildTask } from '../child.ts';
import { shimEnvironment } from '../disk/shim.ts';
import { parseTrace, type TraceEvent } from '../disk/trace.ts';
import type { DurableStoreOptions } from '../options.ts';

export type Task = Pick<ChildTask, 'type' | 'long'>;

export function startChild(options: DurableStoreOptions, task: Task, home: string): Child {
  const environment = shimEnvironment(home, join(home, 'trace'));
  return new Child(options, { ...task, directory: home }, environment);
}

/** The file in which a recorded process saves the changes that the driver of a store has made. */
export function changesFile(home: string, number: number): string {
  return join(home, `changes-${number}`);
}

/** Waits for the end of the child, and returns the events of each of its stores. */
export async function traceOf(child: Child, home: string): Promise<TraceEvent[][]> {
  await child.waitForLine('never said');
  await child.ended('killed');
  const runs = parseTrace(readFileSync(join(home, 'trace')));
  const text =
    "Node.js did not preload the suite's library that traces system calls (LD_PRELOAD). Use a " +
    'dynamically linked Node.js, or set systemCalls to false, which leaves syncs and disk faults ' +
    'untested';
  assert.ok(runs.length > 0, text);
  return runs;
}
