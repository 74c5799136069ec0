/**
 * Runs in each test process, and records its progress in a file that the runner reads. The
 * writes are synchronous: what node:test reports stays in the process if a test blocks the thread.
 */
import { openSync, writeSync } from 'node:fs';
import { after, before, beforeEach, test } from 'node:test';
import { hookEnabledBy } from './async-hook.mjs';

const HANDLES_INTERVAL_MS = 250;
/** Tests may mock the global ones. */
const { setInterval } = globalThis;
const now = performance.now.bind(performance);

let descriptor;
let activities = 0;
let asyncHook;
const loads = [];

function record(event) {
  writeSync(descriptor, `${JSON.stringify(event)}\n`);
}

/** Records that an activity has begun. Returns a function that records its end. */
function begin(text) {
  const id = ++activities;
  record({ type: 'begin', id, text });
  return () => record({ type: 'end', id });
}

/**
 * Begins to record.
 * @param onlyFile the test file of the process; undefined if each file is a suite, named by its path
 */
export function recordProgress(path, onlyFile) {
  descriptor = openSync(path, 'a');
  // Child processes inherit this, so the runner finds them even after their parent has exited.
  process.env.TEST_PROCESS_ID = path;
  const prefix = onlyFile === undefined ? '' : `${onlyFile} > `;
  // The signal aborts after the test's last hook, and also if the test skips itself.
  const watch = (t) => t.signal.addEventListener('abort', begin(`running ${prefix}${t.fullName}`));
  asyncHook = hookEnabledBy(() => beforeEach(watch));
}

async function load(file, url) {
  const end = begin(`loading ${file}`);
  try {
    await import(url);
  } catch (error) {
    // See `skipFileWithout` in `test/support/tools.ts`.
    if (error?.code !== 'SKIP_FILE') throw error;
    void test(file, { skip: error.message });
  } finally {
    end();
  }
}

/** Loads the only file of the process. */
export async function loadAlone(file, url) {
  await load(file, url);
  process.once('exit', () => record({ type: 'time', file, ms: now() }));
}

/**
 * Loads a file into the current suite, and records when that suite runs.
 * @param isTracked whether its tests run with the async hook of node:test
 */
export async function loadSuite(file, url, isTracked) {
  let end;
  let begunAt;
  before(async () => {
    // Files need the hook while they load: it assigns their tests to their suites.
    await Promise.allSettled(loads);
    if (isTracked) asyncHook?.enable();
    else asyncHook?.disable();
    end = begin(`running ${file}`);
    begunAt = now();
  });
  const loading = load(file, url);
  loads.push(loading);
  await loading;
  after(() => {
    end();
    record({ type: 'time', file, ms: now() - begunAt });
  });
}

/** Once all tests and hooks have ended, records what keeps the process alive. Call it last. */
export function recordHandlesAtEnd() {
  after(() => {
    recordHandles();
    setInterval(recordHandles, HANDLES_INTERVAL_MS).unref();
  });
}

function recordHandles() {
  // Node.js also lists the pipes to the runner, which keep no process alive.
  for (const stream of [process.stdout, process.stderr]) stream.unref?.();
  record({ type: 'handles', handles: process.getActiveResourcesInfo() });
}
