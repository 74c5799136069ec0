/** Which nodes a client trusts over TLS. The certificates are test fixtures, trusted only here. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { connect, HoldfastError, systemClientEnvironment } from '../../src/client/index.ts';
import { tcpEndpoints } from '../../src/client/link/tcp-endpoint.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(name, FIXTURES), 'utf8');

test('[NET-40] a client checks certificates though the environment disables it', async () => {
  const server = createServer({ key: pem('stranger.key'), cert: pem('stranger.pem') });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bound = server.address();
  const port = typeof bound === 'object' ? bound?.port : undefined;
  const name = 'NODE_TLS_REJECT_UNAUTHORIZED';
  const before = process.env[name];
  process.env[name] = '0';
  try {
    const open = tcpEndpoints({
      clusterName: '',
      pin: undefined,
      connectTimeoutMs: 2_000,
      environment: systemClientEnvironment,
      tls: { ca: pem('cluster-ca.pem') },
    });
    const code = await new Promise((resolve) => {
      open(`127.0.0.1:${port}`, {
        opened: () => resolve('opened'),
        response: () => undefined,
        closed: (_reason, rejection) => resolve(rejection),
      });
    });
    assert.equal(code, 'wrong-certificate');
  } finally {
    if (before === undefined) delete process.env[name];
    else process.env[name] = before;
    server.close();
  }
});

test('[API-123] an IP address as serverName is rejected with what to do', async () => {
  const endpoints = ['127.0.0.1:1'];
  for (const serverName of ['127.0.0.1', '::1']) {
    const error = await connect({ endpoints, tls: { serverName } }).catch((thrown) => thrown);
    assert.ok(error instanceof HoldfastError && error.code === 'invalid-argument');
    assert.match(error.message, /serverName must be a host name, not an IP address; omit it/);
  }
});
