/** Runs in a child process: works on a store until it is killed or done. */
import { openSync, writeSync } from 'node:fs';
import { unbundleImports } from '../../system/unbundle.ts';
import type { CreateStore } from './options.ts';
import type { ChildTask } from './child.ts';
import { crashScript } from './crash-script.ts';
import { perform } from './model.ts';
import { fillDisk, playFaults, playScripts, restart } from './recorded/recorded-child.ts';

/** Prints a line for the parent. Synchronous, so that a kill in the next step cannot lose it. */
function printLine(line: string): void {
  writeSync(1, `${line}\n`);
}

async function loadCreate(task: ChildTask): Promise<CreateStore> {
  unbundleImports();
  const loaded: Record<string, unknown> = await import(task.module);
  const create = loaded[task.exportName];
  if (typeof create !== 'function') {
    throw new TypeError(`${task.module} exports no function ${task.exportName}`);
  }
  return create as CreateStore;
}

/**
 * Runs the script from operation `from` on, and reports its progress before and after each
 * operation.
 */
async function work(task: ChildTask, create: CreateStore): Promise<void> {
  const progress = task.progressFile === '' ? undefined : openSync(task.progressFile, 'r+');
  const report = (begun: number, done: number): void => {
    // The line has a fixed length and is written in one call, so that a copy of the file never has
    // half a line.
    const line = `${String(begun).padStart(7)} ${String(done).padStart(7)}\n`;
    if (progress !== undefined) writeSync(progress, line, 0);
  };
  const { operations } = crashScript(task.seed, task.count);
  const store = create(task.directory);
  await store.open({ newStoreId: 'child' });
  for (let at = task.from; at < operations.length; at++) {
    report(at + 1, at);
    printLine(`begin ${at + 1}`);
    await perform(store, operations[at]!);
    report(at + 1, at + 1);
    printLine(`done ${at + 1}`);
  }
  if (task.closeAtEnd) await store.close();
}

async function hold(task: ChildTask, create: CreateStore): Promise<void> {
  const store = create(task.directory);
  await store.open({ newStoreId: 'child' });
  printLine('open');
  // Keeps a reference to the store: a driver may close a garbage-collected store, which releases
  // its lock.
  process.stdin.once('end', () => void store.close()).resume();
}

const task = JSON.parse(process.argv[2] ?? '') as ChildTask;
const createStore = await loadCreate(task);
switch (task.type) {
  case 'work':
    await work(task, createStore);
    break;
  case 'fillDisk':
    printLine(JSON.stringify(await fillDisk(createStore, task.directory)));
    break;
  case 'playScripts':
    await playScripts(createStore, task.directory, task.long === true);
    break;
  case 'playFaults':
    await playFaults(createStore, task.directory, task.long === true);
    break;
  case 'restart':
    await restart(createStore, task.directory);
    break;
  case 'hold':
    await hold(task, createStore);
    break;
}
if (task.closeAtEnd) process.exit(0);
if (task.type !== 'hold') process.kill(process.pid, 'SIGKILL');
