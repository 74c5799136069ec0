/** Runs the programs of the tutorial on jobs with the real Express. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export const JOB_PACKAGES = ['express@5', 'zod@4'];

const onLoopback = (text) => text.replace('listen(port)', "listen(port, '127.0.0.1')");

/** Saves the listing of a page that begins with the file's name. */
function save(directory, page, name, change = (text) => text) {
  const text = readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8');
  const start = text.indexOf(`\n// ${name}\n`);
  assert.ok(start > 0, `${page} has ${name}`);
  writeFileSync(join(directory, name), change(text.slice(start, text.indexOf('```', start))));
}

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Runs a service until `poke` has made it print `wanted`, and then stops it as a deploy does. */
async function serve(cwd, file, variables, wanted, poke) {
  const child = spawn(process.execPath, [file], { cwd, env: { ...process.env, ...variables } });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  try {
    for (let left = 120; !wanted.test(output); left--) {
      assert.ok(left > 0 && child.exitCode === null, `${file} has printed:\n${output}`);
      await poke().catch(() => undefined);
      await sleep(500);
    }
  } finally {
    child.kill('SIGTERM');
  }
  assert.deepEqual(await closed, [0, null], output);
}

export async function checkJobs(run, project) {
  const directory = join(project, 'manual');
  mkdirSync(directory);
  const PORT = await freePort();
  for (const name of ['jobs.mjs', 'server.mjs', 'jobs.test.mjs']) {
    save(directory, 'developers/tutorials/nightly-job.md', name, onLoopback);
  }
  await run(directory, 'node', '--test', 'jobs.test.mjs');
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"email": "you@example.com"}',
  };
  await serve(directory, 'server.mjs', { PORT }, /sends.*you@example/, () =>
    fetch(`http://127.0.0.1:${PORT}/signup`, request),
  );
  console.log('projects: jobs work with Express');
}
