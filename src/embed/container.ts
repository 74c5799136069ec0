/** What Linux shows of the container around this process. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { constants } from 'node:os';
import { basename, dirname } from 'node:path';

const SHELL = /^(a|ba|da|z)?sh$/;
const PACKAGE_MANAGER = /^(npm|npx|pnpm|yarn)\b/;
const INIT = /\/\.fly\/init$|(^|\/)(tini(-static)?|(dumb|docker|podman)-init|pm2-runtime)$/;

/** A process that only starts the next one. */
export interface Launcher {
  readonly name: string;
  /** Whether it passes SIGTERM on, and waits for its child. */
  readonly forwardsSignals: boolean;
}

/**
 * Returns the launchers from process 1 on, if this is the main program of a
 * container. A program that a person or a test starts in a container is none.
 */
export function containerLaunchers(): readonly Launcher[] | undefined {
  const ancestors: number[] = [];
  for (let pid = process.pid; pid > 1; ancestors.unshift(pid)) {
    pid = Number(statusField(pid, 'PPid'));
  }
  const launchers: Launcher[] = [];
  for (const pid of ancestors) {
    const launcher = launcherAt(pid);
    if (launcher === undefined) return undefined;
    launchers.push(launcher);
    // Its script may use any wrapper, such as cross-env or tsx.
    if (PACKAGE_MANAGER.test(launcher.name)) break;
  }
  return launchers;
}

function launcherAt(pid: number): Launcher | undefined {
  const words = readProc(`${pid}/cmdline`).match(/[^\0 ]+/g) ?? [];
  const [program = '', ...args] = basename(words[0] ?? '') === 'node' ? words.slice(1) : words;
  const name = basename(program);
  if (INIT.test(program)) return { name, forwardsSignals: true };
  const runsTests = args.some((one) => one.startsWith('test'));
  if (PACKAGE_MANAGER.test(name) && !runsTests) return { name, forwardsSignals: false };
  const isInteractive = args.every((one) => one.startsWith('-'));
  if (!SHELL.test(name) || isInteractive) return undefined;
  return { name, forwardsSignals: trapsSigterm(pid) };
}

function trapsSigterm(pid: number): boolean {
  const caught = Number.parseInt(statusField(pid, 'SigCgt').slice(-4), 16);
  return (caught & (1 << (constants.signals.SIGTERM - 1))) !== 0;
}

/** Whether the folder is known to lie on no volume: on the root file system, or in memory. */
export function lacksVolume(path: string): boolean {
  if (!existsSync(path)) return dirname(path) !== path && lacksVolume(dirname(path));
  const real = `${realpathSync(path)}/`;
  const mounts = readProc('self/mounts')
    .split('\n')
    .map((line) => line.split(' ').map((field) => field.replaceAll('\\040', ' ')))
    .filter(([, point]) => point === '/' || real.startsWith(`${point}/`));
  const [, point, type] = mounts.toSorted((a, b) => a[1]!.length - b[1]!.length).at(-1) ?? [];
  return point === '/' || type === 'tmpfs';
}

function statusField(pid: number, name: string): string {
  return new RegExp(`^${name}:\\s*(\\w+)`, 'm').exec(readProc(`${pid}/status`))?.[1] ?? '';
}

/** Returns '' on other systems, and for a process that is hidden or has ended. */
function readProc(name: string): string {
  try {
    return readFileSync(`/proc/${name}`, 'utf8');
  } catch {
    return '';
  }
}
