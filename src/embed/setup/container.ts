/** What Linux shows of the container around this process. */
import { existsSync, realpathSync } from 'node:fs';
import { constants } from 'node:os';
import { basename, dirname } from 'node:path';
import { realPathOf } from '../../log-store/store-location.ts';
import { systemText } from '../../system/index.ts';

const SHELL = /^(a|ba|da|z)?sh$/;
const PACKAGE_MANAGER = /^(npm|npx|pnpm|yarn)\b/;
const INIT = /\/\.fly\/init$|(^|\/)(tini(-static)?|(dumb|docker|podman)-init|pm2-runtime)$/;
const KERNEL_FOLDER = /^\/(proc|sys|dev)(\/|$)/;
const NETWORK_TYPE = /^(nfs|cifs|smb|ceph|fuse|autofs)/;

interface Mount {
  readonly point: string;
  readonly type: string;
}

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
  const words = systemText(`/proc/${pid}/cmdline`).match(/[^\0 ]+/g) ?? [];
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
  const around = mounts().filter(({ point }) => point === '/' || real.startsWith(`${point}/`));
  const nearest = around.toSorted((a, b) => a.point.length - b.point.length).at(-1);
  return nearest !== undefined && !isVolume(nearest);
}

/** Returns where volumes are mounted. It omits network file systems, which may block a reader. */
export function volumes(): string[] {
  const local = mounts().filter((one) => isVolume(one) && !NETWORK_TYPE.test(one.type));
  return local.map(({ point }) => point).filter((point) => !KERNEL_FOLDER.test(point));
}

function isVolume({ point, type }: Mount): boolean {
  return point !== '/' && type !== 'tmpfs';
}

/** Returns the point around this path at which `/etc/fstab` has a volume that is not mounted. */
export function unmountedAround(path: string): string | undefined {
  const mounted = mounts().map(({ point }) => point);
  if (mounted.length === 0) return undefined;
  const wanted = mountsIn(systemText('/etc/fstab')).map(({ point }) => realPathOf(point));
  const real = `${realPathOf(path)}/`;
  return wanted.find((point) => real.startsWith(`${point}/`) && !mounted.includes(point));
}

function mounts(): Mount[] {
  return mountsIn(systemText('/proc/self/mounts'));
}

function mountsIn(table: string): Mount[] {
  return Array.from(table.matchAll(/^[^#\s]*[ \t]+(\/\S*)[ \t]+(\S+)/gm), ([, point, type]) => ({
    point: point!.replaceAll('\\040', ' '),
    type: type!,
  }));
}

function statusField(pid: number, name: string): string {
  return new RegExp(`^${name}:\\s*(\\w+)`, 'm').exec(systemText(`/proc/${pid}/status`))?.[1] ?? '';
}
