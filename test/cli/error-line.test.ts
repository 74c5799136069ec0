/** The advice that a command adds to an error. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { errorLine } from '../../src/cli/exit.ts';
import { connect } from '../../src/client/index.ts';
import { faultsOf, type DialFault } from '../../src/client/link/dial-faults.ts';
import type { OpenEndpoint, RejectionCode } from '../../src/client/link/link.ts';
import { failure, harness } from '../client/support/harness.ts';

/** Returns the line for a call whose only endpoint has a fault. */
async function lineFor(address: string, fault?: DialFault, code?: RejectionCode, reason = 'no') {
  const through = (): OpenEndpoint => (_address, events) => {
    events.closed(reason, code, fault);
    return { send: () => undefined, close: () => undefined };
  };
  const { registry, time } = harness({ endpoints: [address], through });
  return errorLine(await failure(time.until(registry.put('key', ''))));
}

test('a command that finds nobody at the default port says how to reach a service', async () => {
  const advice = /set its HOLDFAST_DATA or HOLDFAST_DISCOVER/;
  assert.match(await lineFor('127.0.0.1:7400', 'no-listener'), advice);
  assert.doesNotMatch(await lineFor('10.0.0.1:7400', 'no-listener'), /HOLDFAST_DATA/);
});

for (const [fault, remedy] of [
  ['restored-cluster', 'open a new client to use the restored one'],
  ['secret', 'check HOLDFAST_SECRET or TLS, then the endpoints, and that the nodes run'],
  ['password-callback', 'correct the function that is given as `password`'],
  ['slow-lookup', 'check the name servers, or raise `requestTimeout`'],
] as const) {
  test(`the fault ${fault} gets its remedy and no other, whatever its words`, async () => {
    const line = await lineFor('a:1', fault);
    assert.ok(line.endsWith(remedy), line);
  });
}

test('the words of an error choose no remedy', async () => {
  const words = 'HOLDFAST_SECRET, the password callback, ECONNREFUSED 127.0.0.1:7400';
  const line = await lineFor('127.0.0.1:7400', undefined, undefined, words);
  assert.ok(line.endsWith(`${words}; check the endpoints, and that the nodes run`), line);
});

test('a client with the wrong secret is not advised to give a certificate', async () => {
  assert.doesNotMatch(await lineFor('a:1', 'secret', 'wrong-certificate'), /--tls-ca/);
  assert.match(await lineFor('a:1', undefined, 'wrong-certificate', 'HOLDFAST_SECRET'), /--tls-ca/);
});

test('a client records the faults of real connections', async () => {
  const closing = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(closing, 'listening');
  const endpoint = `127.0.0.1:${(closing.address() as AddressInfo).port}`;
  const faultAt = async () => {
    const error = await failure(connect({ endpoints: [endpoint], requestTimeout: 1_000 }));
    return faultsOf(error)?.[0]?.fault;
  };
  try {
    assert.equal(await faultAt(), 'secret');
  } finally {
    await once(closing.close(), 'close');
  }
  assert.equal(await faultAt(), 'no-listener');
});

test('only `serve` is advised to use another data directory', () => {
  const error = new HoldfastError('data-in-use', 'it is in use');
  assert.match(errorLine(error, 'serve'), /--data$/);
  assert.equal(errorLine(error, 'recover'), 'data-in-use: it is in use');
});
