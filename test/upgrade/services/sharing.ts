/** Processes of both builds use one folder at once, without any setting. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import type { Build } from '../builds.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';

/** A process that counts once for each line of its input, and ends with that. */
class Counter {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #ended: Promise<unknown>;

  constructor(build: Build, cwd: string) {
    const entry = pathToFileURL(join(build.directory, 'dist/src/index.js')).href;
    const program = `import { createInterface } from 'node:readline';
      import { Holdfast } from '${entry}';
      const node = Holdfast.service('shop', { data: 'data', holdLevel: true });
      for await (const _ of createInterface(process.stdin)) {
        const count = node.registry.increment('a', 1, { timeout: '1m' });
        console.log(String(await count.catch(({ code }) => code)));
      }
      await node.stop();`;
    const args = ['--input-type=module', '-e', program];
    const env = { PATH: process.env['PATH'] };
    this.#child = spawn(process.execPath, args, { cwd, env, stdio: ['pipe', 'pipe', 'ignore'] });
    this.#lines = createInterface(this.#child.stdout!)[Symbol.asyncIterator]();
    this.#ended = once(this.#child, 'close');
  }

  async counts(expected: number): Promise<void> {
    this.#child.stdin!.write('\n');
    assert.equal((await this.#lines.next()).value, String(expected));
  }

  async end(): Promise<void> {
    this.#child.stdin!.end();
    await this.#ended;
  }
}

export async function shareFolder(
  { from, to, directory }: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const all: Counter[] = [];
  let count = 0;
  const start = (build: Build): Promise<void> => {
    all.push(new Counter(build, directory));
    return all.at(-1)!.counts(++count);
  };
  const takeOver = async (): Promise<void> => {
    await all.shift()!.end();
    await all[0]!.counts(++count);
  };
  const steps: NamedStep[] = [
    [`${from.name} holds the store`, () => start(from)],
    [`${to.name} uses that holder`, () => start(to)],
    [`${to.name} takes over, and closes its port`, takeOver],
    [`${from.name} uses that holder`, () => start(from)],
    [`${from.name} takes over`, takeOver],
  ];
  await runSteps(steps, report);
  await Promise.all(all.map((one) => one.end()));
  rmSync(directory, { recursive: true });
}
