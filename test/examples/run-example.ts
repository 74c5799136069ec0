/** Runs an example in a separate process, as its readers do. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface ExampleRun {
  readonly code: number | null;
  readonly lines: readonly string[];
  readonly errors: string;
}

/** The tests run with the tree's root as working directory. */
export async function runExample(args: readonly string[], port = 0): Promise<ExampleRun> {
  // An example that is a test file must not count as part of this test run.
  const { NODE_TEST_CONTEXT: _, ...environment } = process.env;
  // The default form of test results depends on the version of Node.js.
  const options = `${environment['NODE_OPTIONS'] ?? ''} --test-reporter=tap`;
  // Some examples leave files for their readers, such as a failing run.
  const temporary = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
  const child = spawn(process.execPath, ['examples/run.mjs', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...environment, PORT: String(port), TMPDIR: temporary, NODE_OPTIONS: options },
  });
  const [output, errors, [code]] = await Promise.all([
    textOf(child.stdout),
    textOf(child.stderr),
    once(child, 'close') as Promise<[number | null]>,
  ]);
  await rm(temporary, { recursive: true, force: true });
  return { code, lines: output.trim().split('\n'), errors };
}

async function textOf(stream: NodeJS.ReadableStream): Promise<string> {
  let text = '';
  for await (const chunk of stream.setEncoding('utf8')) text += String(chunk);
  return text;
}
