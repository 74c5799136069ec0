/** Installs Kubernetes and etcd from conda-forge, and runs their programs. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Guard } from '../../jepsen-lite/real/guard.ts';

const PACKAGES = ['kubernetes-server=1.34.3', 'etcd=3.4.16'];

/** Returns the folder of the programs. They are kept outside the checkout, for later runs. */
export function install(): string {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'holdfast');
  const prefix = join(cache, PACKAGES.join('+').replaceAll('=', '-'));
  const complete = join(prefix, 'complete');
  if (existsSync(complete)) return join(prefix, 'bin');
  mkdirSync(cache, { recursive: true });
  console.log(`installing ${PACKAGES.join(' and ')} into ${prefix}`);
  const options = ['create', '-q', '-y', '-p', prefix, '-c', 'conda-forge', ...PACKAGES];
  const { status, error } = spawnSync('micromamba', options, { stdio: 'inherit' });
  if (status !== 0) {
    const why = error === undefined ? `ended with ${status}` : 'is not on the PATH';
    const programs = 'kube-apiserver, kube-controller-manager, kube-scheduler, etcd and etcdctl';
    throw new Error(
      `micromamba ${why}. Install micromamba, which gets ${PACKAGES.join(' and ')} from ` +
        `conda-forge, or pass --programs with a folder that has ${programs}.`,
    );
  }
  writeFileSync(complete, '');
  return join(prefix, 'bin');
}

export interface Running {
  readonly isUp: boolean;
  /** Kills the process, and waits for its end. */
  stop(): Promise<void>;
}

/** Runs programs in one working directory. The output of each goes to a log file there. */
export class Programs {
  readonly directory: string;
  readonly guard: Guard;
  readonly #folder: string;
  readonly #logged = new Set<string>();

  constructor(folder: string, directory: string, guard: Guard) {
    this.#folder = folder;
    this.directory = directory;
    this.guard = guard;
  }

  start(name: string, options: readonly string[]): Running {
    const log = openSync(join(this.directory, `${name}.log`), 'a');
    this.#logged.add(name);
    const child = spawn(join(this.#folder, name), options, {
      cwd: this.directory,
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    const { pid } = child;
    if (pid === undefined) throw new Error(`${name} cannot be started from ${this.#folder}`);
    this.guard.begun(pid);
    const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    void ended.then(() => this.guard.ended(pid));
    return {
      get isUp() {
        return child.exitCode === null && child.signalCode === null;
      },
      stop: () => {
        child.kill('SIGKILL');
        return ended;
      },
    };
  }

  /** Rejects if the program fails. */
  async run(name: string, options: readonly string[]): Promise<void> {
    await promisify(execFile)(join(this.#folder, name), options, { cwd: this.directory });
  }

  /** The output of the programs that were started, by their names. */
  logs(): Map<string, string> {
    const read = (name: string): string =>
      readFileSync(join(this.directory, `${name}.log`), 'utf8');
    return new Map(Array.from(this.#logged, (name) => [name, read(name)]));
  }
}
