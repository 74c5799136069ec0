/** Finds the processes that a test process has started. Without Linux's /proc it finds none. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

function readProcess(pid) {
  try {
    const read = (name) => readFileSync(`/proc/${pid}/${name}`, 'utf8');
    return {
      pid: Number(pid),
      parent: Number(/^PPid:\s*(\d+)/m.exec(read('status'))[1]),
      command: read('cmdline').replaceAll('\0', ' ').trim(),
      environment: read('environ').split('\0'),
    };
  } catch {
    // The process has exited, or belongs to another user.
    return undefined;
  }
}

/**
 * @param pid the test process; undefined if it has exited
 * @param variable `NAME=value`, which its children have inherited. It identifies the orphans.
 */
export function descendantsOf(pid, variable) {
  if (!existsSync('/proc/self/environ')) return [];
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const all = pids.flatMap((one) => readProcess(one) ?? []);
  const found = new Set(
    all.filter((one) => one.parent === pid || one.environment.includes(variable)),
  );
  // The loop also visits the processes that it adds.
  for (const ancestor of found) {
    for (const one of all) if (one.parent === ancestor.pid) found.add(one);
  }
  return [...found].filter((one) => one.pid !== pid);
}
