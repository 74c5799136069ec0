/** Restarts during a job. `test:frameworks` sets WATCHERS to a folder with nodemon and tsx. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { prints, Project } from './one-machine/project.ts';

const installed = process.env['WATCHERS'];
const WATCHERS = {
  'node --watch': ['--watch'],
  ...(installed && {
    nodemon: [join(installed, 'nodemon')],
    'tsx watch': [join(installed, 'tsx'), 'watch'],
  }),
};

/**
 * Its job ignores the signal, and one lost run makes it a dead letter. It starts only once its
 * predecessor has freed two locks, one of a function that ignores its signal. No wait ends in
 * time.
 */
function serverOf(version: number, more = ''): string {
  return `import { Holdfast } from '${import.meta.resolve('holdfast')}';
    setTimeout(() => process.exit(9), 120_000);
    const never = new Promise(() => {});
    const node = Holdfast.service('shop', {
      shutdown: { drainTimeout: '1h' },
      registry: { sessionTtl: '1h', requestTimeout: '1m' },
    });
    const reports = node.jobs.queue('reports');
    reports.work((_data, { attempt }) => {
      console.log('version ${version} runs attempt ' + attempt);
      return never;
    }, { attempts: 1, drain: '1h', lostDelay: '1h' });
    node.onShutdown(() => never);
    ${more}
    await new Promise((locked) => node.registry.withLock('import', ({ signal }) => {
      locked();
      return new Promise((aborted) => signal.addEventListener('abort', aborted));
    }).catch(() => {}));
    await new Promise((locked) => node.registry.withLock('deaf', () => (locked(), never)));
    await node.start();
    if (${version} === 1) await reports.add({});`;
}

describe('a restart in development', { concurrency: 2 }, () => {
  for (const [name, args] of Object.entries(WATCHERS)) {
    test(`[SERVICE-40] by ${name} returns the running job`, async () => {
      await using project = new Project();
      const exits = "process.on('SIGTERM', () => setImmediate(() => process.exit(0)));";
      project.write('server.mjs', serverOf(1, exits));
      const watcher = project.start([...args, 'server.mjs']);
      try {
        await prints(watcher, /version 1 runs/);
        project.write('server.mjs', serverOf(2));
        await prints(watcher, /version 2 runs attempt 1/);
      } finally {
        watcher.kill('SIGINT');
        await watcher.ended;
      }
    });
  }

  test("[SERVICE-40] by SIGUSR2 yields to the program's listener, and has a limit", async () => {
    await using project = new Project();
    const more = `node.afterShutdown(() => never);
      process.once('SIGUSR2', () => setTimeout(() => console.log(node.status().phase), 500));`;
    project.write('server.mjs', serverOf(1, more));
    const server = project.start(['server.mjs']);
    await prints(server, /version 1 runs/);
    server.kill('SIGUSR2');
    await prints(server, /running/);
    server.kill('SIGUSR2');
    assert.ok(Number(await server.ended) > 128, server.output);

    project.write('server.mjs', serverOf(2));
    const variables = { NODE_ENV: 'production', ...project.oneMachine() };
    const inProduction = project.start(['server.mjs'], variables);
    await prints(inProduction, /version 2 runs attempt 1/);
    inProduction.kill('SIGUSR2');
    assert.equal(await inProduction.ended, 'SIGUSR2');
  });
});
