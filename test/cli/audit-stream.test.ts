import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../src/client/index.ts';
import { freePorts } from '../support/ports.ts';
import { startCli } from './run-cli.ts';

const NAMES = { '-': 'stdout', '/dev/stdout': 'stdout', '/dev/stderr': 'stderr' } as const;
const tried = Object.entries(NAMES).slice(0, process.env['HOLDFAST_LONG'] === '1' ? undefined : 1);

for (const [name, stream] of tried) {
  test(`[WHO-851] serve --audit ${name} writes its lines to ${stream}`, async (t) => {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const nodeFlags = ['--id', 'a', '--listen', address, '--store', 'memory'];
    const node = startCli(['serve', ...nodeFlags, '--audit', name]);
    t.after(() => node.kill('SIGKILL'));
    await node.printed(/level \d/);
    {
      await using client = await connect({ endpoints: [address] });
      await client.registry.put('rate', '1');
    }
    node.kill('SIGTERM');
    assert.match((await node.result)[stream], /^\{"time".*"request":"put","keys":\["rate"\].*\}$/m);
  });
}
