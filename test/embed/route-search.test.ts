/** The address of a first replica where discovery lists only those that are ready. */
import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test, type TestContext } from 'node:test';
import { dnsPortOf } from '../../src/client/link/discovery.ts';
import { RouteSearch } from '../../src/embed/backends/replica/route-search.ts';
import { NodeLogger, systemEnvironment } from '../../src/node/index.ts';

/** Returns what a search finds after so many seconds, on a host with these addresses. */
function foundOn(t: TestContext, hosts: readonly string[], seconds: number): readonly string[] {
  const eth0 = hosts.map((address) => ({ address, internal: false }));
  const lo = [{ address: '127.0.0.1', internal: true }];
  const mocked = t.mock.method(os, 'networkInterfaces', () => ({ lo, eth0 }));
  syncBuiltinESMExports();
  let nowMs = 0;
  const environment = Object.create(systemEnvironment(new NodeLogger({})), {
    now: { value: () => nowMs },
  });
  const ports = { port: undefined, dnsPort: dnsPortOf('dns://10.0.0.2:8600/shop:7400') };
  const search = new RouteSearch(ports, undefined, environment);
  nowMs = 1_000 * seconds;
  const found = search.ownAddresses([]);
  mocked.mock.restore();
  syncBuiltinESMExports();
  return found;
}

test('[DURABLE-6] beside an empty list, a replica takes the only address of its host', (t) => {
  assert.deepEqual(foundOn(t, ['10.1.0.7', '169.254.172.2', 'fe80::1'], 8), ['10.1.0.7:7400']);
  assert.deepEqual(foundOn(t, ['10.1.0.7'], 3), []);
  assert.deepEqual(foundOn(t, ['10.1.0.7', 'fdaa::7'], 8), []);
});
