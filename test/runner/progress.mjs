/**
 * Runs in each test process, and records its progress in a file that `time-limit.mjs` reads. The
 * writes are synchronous: what node:test reports stays in the process if a test blocks the thread.
 */
import { openSync, writeSync } from 'node:fs';
import { after, before, beforeEach } from 'node:test';

const HANDLES_INTERVAL_MS = 250;
/** Tests may mock the global one. */
const { setInterval } = globalThis;

let descriptor;
let activities = 0;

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
  beforeEach((t) => {
    // The signal aborts after the test's last hook, and also if the test skips itself.
    t.signal.addEventListener('abort', begin(`running ${prefix}${t.fullName}`));
  });
}

export async function load(file, url) {
  const end = begin(`loading ${file}`);
  await import(url).finally(end);
}

/** Loads a file into the current suite, and records when that suite runs. */
export async function loadSuite(file, url) {
  let end;
  before(() => void (end = begin(`running ${file}`)));
  await load(file, url);
  after(() => end());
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
