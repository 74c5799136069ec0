/** Installs Kubernetes and etcd from conda-forge, and runs their programs. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Guard } from '../../jepsen-lite/real/guard.ts';

const PACKAGES = ['kubernetes-server=1.34.3', 'kubernetes-client=1.34.3', 'etcd=3.4.16'];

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
    const programs =
      'kube-apiserver, kube-controller-manager, kube-scheduler, kubeadm, kubectl and etcd';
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

/**
 * Runs programs in one working directory. The output of each goes to a log file there. A program
 * is given by its name in `folder`, or by its absolute path.
 */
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

  start(program: string, options: readonly string[]): Running {
    const [name, path] = [basename(program), resolve(this.#folder, program)];
    const log = openSync(join(this.directory, `${name}.log`), 'a');
    this.#logged.add(name);
    const child = spawn(path, options, {
      cwd: this.directory,
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    const { pid } = child;
    if (pid === undefined) throw new Error(`${path} cannot be started`);
    this.guard.begun(pid);
    const ended = new Promise<void>((done) => child.once('exit', () => done()));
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

  /** Resolves to the program's standard output. Rejects if the program fails. */
  async run(program: string, options: readonly string[], env?: NodeJS.ProcessEnv): Promise<string> {
    const path = resolve(this.#folder, program);
    return (await promisify(execFile)(path, options, { cwd: this.directory, env })).stdout;
  }

  /** The output of the programs that were started, by their names. */
  logs(): Map<string, string> {
    const read = (name: string): string =>
      readFileSync(join(this.directory, `${name}.log`), 'utf8');
    return new Map(Array.from(this.#logged, (name) => [name, read(name)]));
  }
}
