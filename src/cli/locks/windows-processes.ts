/**
 * Finds the processes of a command on Windows, which has no process groups, and whose job objects
 * Node.js does not offer. A process keeps its parent's pid there after the parent has ended.
 */
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

/** A process. Its start time distinguishes it from a later one with the same pid. */
export interface ProcessId {
  readonly pid: number;
  readonly parent: number;
  /** On Windows in ISO 8601 and UTC, so that times compare as text. */
  readonly startedAt: string | undefined;
}

const SYSTEM = join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32');
const QUERY =
  "([wmisearcher]'SELECT CreationDate,ParentProcessId,ProcessId FROM Win32_Process').Get() | " +
  "ForEach-Object { '{0} {1} {2}' -f $_.CreationDate, $_.ParentProcessId, $_.ProcessId }";
/** They list processes. `wmic` is fastest, but newer Windows lacks it. Wine has no start times. */
const LISTERS: readonly (readonly [string, ...string[]])[] = [
  ['wbem/wmic.exe', 'process', 'get', 'CreationDate,ParentProcessId,ProcessId'],
  ['WindowsPowerShell/v1.0/powershell.exe', '-NoProfile', '-NonInteractive', '-Command', QUERY],
  ['wbem/wmic.exe', 'process', 'get', 'ParentProcessId,ProcessId'],
];
const OPTIONS = { encoding: 'latin1', windowsHide: true, timeout: 30_000 } as const;
const ROW = /^(?:(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d\.\d{3})\d*([+-]\d+) +)?(\d+) +(\d+)\s*$/gm;
/** The lister that has worked last. */
let lister = LISTERS[0]!;
let hasWarned = false;

/** Reads a lister's output, which may be UTF-16. Its times are local, with minutes from UTC. */
export function parseProcesses(text: string): ProcessId[] {
  return [...text.replaceAll('\0', '').matchAll(ROW)].map((row) => {
    const [, year, month, day, hour, minute, second, offset, parent, pid] = row;
    const localMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
    const startedAt = year && new Date(localMs - Number(offset) * 60_000).toISOString();
    return { pid: Number(pid), parent: Number(parent), startedAt };
  });
}

/** Returns those of `all` that are `known`, or descend from a known process, even an ended one. */
export function familyOf(known: readonly ProcessId[], all: readonly ProcessId[]): ProcessId[] {
  const startOf = (one: ProcessId): string => one.startedAt ?? '';
  const family = new Set<ProcessId>();
  const ancestors = new Set(known);
  for (const ancestor of ancestors) {
    // Windows reuses pids quickly, so a child must have begun while the ancestor had the pid.
    const owner = all.find(({ pid }) => pid === ancestor.pid);
    const successor = owner?.parent === ancestor.parent ? undefined : owner;
    if (owner !== undefined && successor === undefined) family.add(owner);
    for (const one of all) {
      if (one.parent !== ancestor.pid || (one.startedAt ?? '~') < startOf(ancestor)) continue;
      if (successor === undefined || startOf(one) < startOf(successor)) ancestors.add(one);
    }
  }
  return [...family];
}

/** Returns the running family of `known`, or `known` itself if processes cannot be listed. */
export function findFamily(known: readonly ProcessId[]): readonly ProcessId[] {
  if (known.length === 0) return known;
  for (const one of new Set([lister, ...LISTERS])) {
    try {
      const [file, ...args] = one;
      const stdio = ['ignore', 'pipe', 'ignore'] as ['ignore', 'pipe', 'ignore'];
      const all = parseProcesses(execFileSync(join(SYSTEM, file), args, { ...OPTIONS, stdio }));
      if (all.length === 0) continue;
      lister = one;
      return familyOf(known, all);
    } catch {
      // Try the next lister.
    }
  }
  warnOfListers();
  return known;
}

/**
 * Lists the processes again and again, until `signal` aborts, so that a process is still found
 * after both its parent and its grandparent have ended. Pauses for nine tenths of the time or more.
 */
export async function watchProcesses(
  listed: (all: readonly ProcessId[]) => void,
  signal: AbortSignal,
): Promise<void> {
  for (const one of LISTERS) {
    const [file, ...args] = one;
    try {
      for (let tookMs = 0; ;) {
        await sleep(Math.max(500, 9 * tookMs), undefined, { signal });
        const beganMs = performance.now();
        const listing = promisify(execFile)(join(SYSTEM, file), args, { ...OPTIONS, signal });
        listing.child.stdin?.end();
        const all = parseProcesses((await listing).stdout);
        if (all.length === 0 || signal.aborted) break;
        lister = one;
        listed(all);
        tookMs = performance.now() - beganMs;
      }
    } catch {
      // Try the next lister.
    }
  }
  if (!signal.aborted) warnOfListers();
}

function warnOfListers(): void {
  if (hasWarned) return;
  hasWarned = true;
  process.emitWarning(
    'cannot list processes with wmic or PowerShell, so children of the command may outlive its ' +
      'lock: check that this user can run PowerShell',
  );
}
