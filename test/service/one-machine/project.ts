/** A project whose processes run `program.mjs`, and the checks of what they have seen. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { readHolder, type Holder } from '../../../src/log-store/lock/holder-file.ts';
import { connect, type HoldfastClient } from '../../../src/index.ts';
import { setRoute } from '../../../src/wire/index.ts';
import { runInit } from '../../support/init.ts';
import { THREAD_VARIABLE } from '../../support/thread-variable.ts';
import { untilWith } from '../../support/until.ts';

export const until: ReturnType<typeof untilWith> = untilWith({ withinMs: 60_000, everyMs: 25 });

interface ProgramEvent {
  readonly pid: number;
  readonly type: string;
  readonly value: string;
  readonly at: number;
}

export interface Child {
  readonly pid: number;
  /** Resolves to the exit code or the signal. */
  readonly ended: Promise<unknown>;
  readonly kill: (signal: NodeJS.Signals) => void;
  readonly send: (line: string) => void;
  output: string;
}

export async function prints(child: Child, text: RegExp): Promise<void> {
  await until(
    () => `${text} in: ${child.output}`,
    () => text.test(child.output),
  );
}

export class Project implements AsyncDisposable {
  readonly program: string = resolve('test/service/one-machine/program.mjs');
  readonly path: string = mkdtempSync(join(tmpdir(), 'holdfast-project-'));
  readonly #secret: string | undefined;
  readonly #children: Child[] = [];
  readonly #routed: string[] = [];

  constructor(secret?: string) {
    this.#secret = secret;
    this.write('package.json', '{}');
    this.write('events');
  }

  write(name: string, text = ''): void {
    writeFileSync(join(this.path, name), text);
  }

  /** The variables with which production uses the project's default folder. */
  oneMachine(): NodeJS.ProcessEnv {
    mkdirSync(join(this.path, '.holdfast'), { recursive: true });
    return { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: join(this.path, '.holdfast/shop') };
  }

  /** Starts Node.js in the project, or in a folder of it. */
  start(args: string[] = [this.program], variables: NodeJS.ProcessEnv = {}, folder = ''): Child {
    return this.spawn([process.execPath, ...args], variables, folder);
  }

  spawn([command, ...args]: string[], variables: NodeJS.ProcessEnv = {}, folder = ''): Child {
    const place = 'HOLDFAST_DISCOVER' in variables ? {} : this.#secret && this.oneMachine();
    const closed = this.#secret && { HOLDFAST_SECRET: this.#secret, ...place };
    const env = { PATH: process.env['PATH'], ...THREAD_VARIABLE, ...closed, ...variables };
    const started = spawn(command!, args, { cwd: join(this.path, folder), env });
    const child: Child = {
      pid: started.pid!,
      ended: once(started, 'close').then(([code, signal]) => code ?? signal),
      kill: (signal) => void started.kill(signal),
      send: (line) => void started.stdin.write(`${line}\n`),
      output: '',
    };
    for (const stream of [started.stdout, started.stderr]) {
      stream.on('data', (text) => (child.output += text));
    }
    this.#children.push(child);
    return child;
  }

  /** Begins the cluster of replicas that have been started. */
  init(discover: readonly string[]): Promise<void> {
    return runInit({ discover, cluster: 'shop', secret: this.#secret });
  }

  /** Starts processes at once, and resolves when all of them write. */
  async serve(count: number): Promise<Child[]> {
    const children = Array.from({ length: count }, () => this.start());
    await this.untilWriting(children);
    return children;
  }

  events(type: string, pid?: number): ProgramEvent[] {
    const lines = readFileSync(join(this.path, 'events'), 'utf8').split('\n').slice(0, -1);
    const all = lines.map((line) => JSON.parse(line) as ProgramEvent);
    return all.filter((one) => one.type === type && one.pid === (pid ?? one.pid));
  }

  /** The processes that have ever written, oldest first. */
  writers(): { pid: number }[] {
    return [...new Set(this.events('wrote').map(({ pid }) => pid))].map((pid) => ({ pid }));
  }

  /** Waits for two more writes of each process, since the first may have begun earlier. */
  async untilWriting(processes: readonly { pid: number }[]): Promise<void> {
    const before = this.events('wrote').length;
    await until(
      () => `all processes write\n${this.#children.map(({ output }) => output).join('')}`,
      () => {
        assert.deepEqual(this.events('fault'), []);
        const since = this.events('wrote').slice(before);
        return processes.every(({ pid }) => since.filter((one) => one.pid === pid).length > 1);
      },
    );
  }

  holder(): Holder | undefined {
    return readHolder(join(this.path, '.holdfast/shop'));
  }

  /** Removes the holder from the list, and returns it. */
  takeHolder<T extends { pid: number }>(processes: T[]): T {
    const at = processes.findIndex(({ pid }) => pid === this.holder()?.pid);
    assert.ok(at >= 0, 'one of the processes holds the store');
    return processes.splice(at, 1)[0]!;
  }

  connect(): Promise<HoldfastClient> {
    const { address, portKey } = this.holder()!;
    setRoute(address, { portKey });
    this.#routed.push(address);
    return connect({ endpoints: [address], secret: this.#secret, requestTimeout: '1m' });
  }

  /** Checks all writes and dates, and the locks of the living. Returns the number of writes. */
  async check(
    living: readonly { pid: number }[],
    open: () => Promise<HoldfastClient> = () => this.connect(),
  ): Promise<number> {
    const dates = (): string[] => this.events('date').map(({ value }) => value);
    const before = dates().length;
    await this.untilWriting(living);
    await until('another date runs', () => dates().length > before);
    const ran = dates();
    assert.deepEqual(ran, [...new Set(ran)], 'no date runs twice');
    const writes = this.events('wrote');
    await using client = await open();
    const versions = new Map<string, number>();
    for await (const { key, version } of client.registry.records({ prefix: 'key/' })) {
      versions.set(key, version);
    }
    const wrong = writes.filter(({ value }) => versions.get(value) !== 1);
    assert.deepEqual(wrong, [], 'each acknowledged write is stored once');
    for (const { pid } of living) {
      assert.equal((await client.registry.lockQueue(`own/${pid}`)).length, 1, `the lock of ${pid}`);
    }
    assert.deepEqual(this.events('fault'), []);
    return writes.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const address of this.#routed) setRoute(address, {});
    for (const child of this.#children) child.kill('SIGKILL');
    await Promise.all(this.#children.map(({ ended }) => ended));
    rmSync(this.path, { recursive: true, force: true, maxRetries: 3 });
  }
}
