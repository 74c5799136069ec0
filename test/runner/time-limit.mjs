/**
 * Kills each test process that exceeds its time limit, and reports what it was doing.
 *
 * The option `timeout` of node:test is not enough. It limits a process or a single test, depending
 * on the version of Node.js. It sends only SIGTERM, and names the entry module instead of the test.
 */
import { subscribe } from 'node:diagnostics_channel';
import { descendantsOf } from './descendants.mjs';
import { readEvents } from './events.mjs';

/** How long the processes of an interrupted run may take to exit. */
const GRACE_MS = 2_000;
const MAX_COMMAND_CHARS = 200;

export class TimeLimit {
  #limitMs;
  /** The group of each child process whose pipes are open. */
  #running = new Map();
  #reports = [];

  /** @param groups for each process: its `entry` module, `files`, and `progress` file */
  constructor(groups, limitMs) {
    this.#limitMs = limitMs;
    // node:test does not expose the processes that it starts.
    subscribe('child_process', ({ process: child }) => {
      child.once('spawn', () => {
        const group = groups.find(({ entry }) => child.spawnargs.includes(entry));
        if (group !== undefined) this.#watch(child, group);
      });
    });
  }

  /** A text for each process that has exceeded the limit or was interrupted. */
  get reports() {
    return this.#reports;
  }

  /** Reports the running processes, and kills those that do not exit soon. */
  interrupt() {
    for (const [child, group] of this.#running) {
      this.#report('A test process was interrupted', child, group);
      setTimeout(() => kill(child, group), GRACE_MS).unref();
    }
  }

  #watch(child, group) {
    this.#running.set(child, group);
    const timer = setTimeout(() => {
      const limit = `${this.#limitMs / 1000} s (TEST_TIMEOUT_S)`;
      this.#report(`A test process exceeded its time limit of ${limit}`, child, group);
      kill(child, group);
    }, this.#limitMs);
    child.once('close', () => {
      clearTimeout(timer);
      this.#running.delete(child);
    });
  }

  #report(headline, child, group) {
    const lines = [
      ...stateOf(child, group),
      ...childrenOf(child, group).map(
        ({ pid, command }) => `child process ${pid}: ${command.slice(0, MAX_COMMAND_CHARS)}`,
      ),
    ];
    this.#reports.push([`${headline}:`, ...lines].join('\n  '));
  }
}

const hasExited = (child) => child.exitCode !== null || child.signalCode !== null;

function childrenOf(child, { progress }) {
  const pid = hasExited(child) ? undefined : child.pid;
  return descendantsOf(pid, `TEST_PROCESS_ID=${progress}`);
}

function kill(child, group) {
  for (const { pid } of childrenOf(child, group)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }
  child.kill('SIGKILL');
  // node:test waits for the end of the pipes, which a child that was not found may hold.
  child.stdout.destroy();
  child.stderr.destroy();
}

/** Describes what a process is doing, in lines of text. */
function stateOf(child, { files, progress }) {
  const filesLine = `files: ${files.join(', ')}`;
  if (child.exitCode !== null)
    return ['it has exited, but a child process holds its output', filesLine];
  const { activities, handles } = readProgress(progress);
  if (activities.length > 0) return activities;
  if (handles === undefined) return ['it is starting, or running a hook', filesLine];
  const kinds = [...new Set(handles)].join(', ') || 'none';
  return ['all tests have ended, but it did not exit', `open handles: ${kinds}`, filesLine];
}

function readProgress(path) {
  const open = new Map();
  let handles;
  for (const event of readEvents(path)) {
    if (event.type === 'begin') open.set(event.id, event.text);
    else if (event.type === 'end') open.delete(event.id);
    else if (event.type === 'handles') handles = event.handles;
  }
  const texts = [...open.values()];
  const isInnermost = (text) => !texts.some((other) => other.startsWith(`${text} > `));
  return { activities: texts.filter(isInnermost), handles };
}
