/** Saves a backup in a mock of S3 on loopback, and restores it in a service without a disk. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Socket } from 'node:net';
import { devNull } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { Holdfast } from 'holdfast';

const objects = new Map();

function list(prefix) {
  const files = [...objects]
    .filter(([key]) => key.startsWith(prefix) && !key.includes('/', prefix.length))
    .map(([key, { length }]) => `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`);
  return `<ListBucketResult><IsTruncated>false</IsTruncated>${files.join('')}</ListBucketResult>`;
}

async function respond(request, response) {
  const url = new URL(request.url, 'http://127.0.0.1');
  const key = decodeURIComponent(url.pathname).replace(/^\/bucket\/?/, '');
  const body = await buffer(request);
  const fail = (status, code) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
  if (key === '') return response.end(list(url.searchParams.get('prefix') ?? ''));
  if (request.method === 'GET') {
    return objects.has(key) ? response.end(objects.get(key)) : fail(404, 'NoSuchKey');
  }
  if (request.method === 'DELETE') {
    objects.delete(key);
    return response.writeHead(204).end();
  }
  if (request.headers['if-none-match'] === '*' && objects.has(key)) {
    return fail(412, 'PreconditionFailed');
  }
  objects.set(key, body);
  return response.end();
}

const server = createServer((request, response) => void respond(request, response));
await once(server.listen(0, '127.0.0.1'), 'listening');

// A client that ignores the endpoint must fail here, before it looks up or dials Amazon.
const connect = Reflect.get(Socket.prototype, 'connect');
Socket.prototype.connect = function (...args) {
  const [{ host = '127.0.0.1' }] = args.flat();
  assert.equal(host, '127.0.0.1');
  return connect.apply(this, args);
};

for (const name of Object.keys(process.env)) {
  if (/^(AWS|ECS|HOLDFAST)_|_proxy$/i.test(name)) delete process.env[name];
}
Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
  AWS_ENDPOINT_URL: `http://127.0.0.1:${server.address().port}`,
  AWS_ACCESS_KEY_ID: 'shop',
  AWS_SECRET_ACCESS_KEY: 'shop-secret',
  HOLDFAST_DISCOVER: 'local',
  HOLDFAST_SECRET: '5f'.repeat(32),
  HOLDFAST_BACKUPS: 's3://bucket/shop',
});

const first = Holdfast.service('backups', { data: 'first' });
await first.start();
await first.registry.put('state', 'restored');
await first.stop();

const second = Holdfast.service('backups', { data: 'second' });
await second.start();
console.log((await second.registry.get('state'))?.text());
await second.stop();
server.close().closeAllConnections();
