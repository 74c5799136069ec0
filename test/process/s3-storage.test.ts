/** The responses of S3 that SeaweedFS, in `test:backups`, does not give on demand. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { defaultClient, loadSdk } from '../../adapters/s3/client.ts';
import { s3Storage } from '../../adapters/s3/index.ts';
import { HoldfastError, MIB } from '../../src/base/index.ts';
import { openBackups } from '../../src/embed/open-backups.ts';
import { NodeLogger, systemEnvironment } from '../../src/node/index.ts';
import { thisHost } from '../../src/embed/setup/host.ts';
import { resolveSetup } from '../../src/embed/setup/resolve.ts';
import type { FixedSetup } from '../../src/embed/setup/setup.ts';
import { useLocalS3 } from '../support/aws-variables.ts';

type Reply = (response: ServerResponse) => unknown;

const { signal } = new AbortController();
const xml =
  (root: string, content: string, status = 200): Reply =>
  (response) =>
    response.writeHead(status).end(`<${root}>${content}</${root}>`);
const failure = (status: number, code: string) => xml('Error', `<Code>${code}</Code>`, status);
const ok: Reply = (response) => response.setHeader('etag', '"1"').end();
const bare501: Reply = (response) => response.writeHead(501).end();
const begun = xml('InitiateMultipartUploadResult', '<UploadId>u</UploadId>');

function page(keys: string[], next?: string): Reply {
  const files = keys.map((key) => `<Contents><Key>shop/${key}</Key><Size>3</Size></Contents>`);
  const token = next ? `<NextContinuationToken>${next}</NextContinuationToken>` : '';
  const end = `<IsTruncated>${next !== undefined}</IsTruncated>`;
  return xml('ListBucketResult', files.join('') + token + end);
}

/** The last reply repeats. */
async function mock(t: TestContext, ...replies: Reply[]) {
  const requests: (IncomingMessage & { body: Buffer })[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const count = requests.push(Object.assign(request, { body }));
      return (replies[count - 1] ?? replies.at(-1)!)(response);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  useLocalS3((server.address() as AddressInfo).port);
  return { requests, storage: s3Storage('s3://bucket/shop/') };
}

test('[AUTO-22] a preview uses a folder of its own in the bucket', async (t) => {
  const { requests } = await mock(t, failure(403, 'AccessDenied'));
  const variables = { RENDER_SERVICE_ID: 'srv-7', IS_PULL_REQUEST: 'true' };
  Object.assign(process.env, variables);
  t.after(() => Object.keys(variables).forEach((name) => delete process.env[name]));
  const options = { id: 'a', listen: '127.0.0.1:0', data: '.', backups: 's3://bucket/shop' };
  const setup = resolveSetup(options, { host: thisHost(), log: undefined }) as FixedSetup;
  const environment = systemEnvironment(new NodeLogger({ log: () => undefined }));
  const backups = await openBackups(setup, environment);
  await backups!.recordedAddresses();
  backups!.close();
  assert.match(requests[0]!.url!, /^\/bucket\/shop\/preview-[\da-f]{16}\//);
});

test('[AUTO-10] a missing client names the command that installs it', async () => {
  await assert.rejects(loadSdk('./absent.js'), { code: 'wrong-driver', message: /npm install/ });
});

test('[AUTO-11] create retries 409, 500 and 503, and only 412 means that it exists', async (t) => {
  const conflict = failure(409, 'ConditionalRequestConflict');
  const busy = [conflict, failure(503, 'SlowDown'), failure(500, 'InternalError')];
  const exists = failure(412, 'PreconditionFailed');
  const { storage, requests } = await mock(t, ...busy, ok, conflict, exists, conflict);
  const create = () => storage.create('a', Buffer.from('a'), signal);
  assert.deepEqual([await create(), await create()], [true, false]);
  await assert.rejects(create(), { name: 'ConditionalRequestConflict' });
  for (const { headers } of requests) {
    assert.equal(headers['if-none-match'], '*');
    assert.match(headers.authorization!, /SignedHeaders=\S*if-none-match/);
    assert.doesNotMatch(Object.keys(headers).join(), /checksum/);
  }
  assert.equal(defaultClient(await loadSdk()).config.forcePathStyle, true);
});

test('[AUTO-11] throttling is an ordinary error, and never means that a file exists', async (t) => {
  for (const [status, name] of [
    [429, 'TooManyRequests'],
    [503, 'SlowDown'],
  ] as const) {
    const { storage } = await mock(t, failure(status, name));
    await assert.rejects(
      storage.create('a', Buffer.from('a'), signal),
      (error: Error) => error.name === name && !(error instanceof HoldfastError),
    );
  }
});

test('[AUTO-11] a provider that rejects conditional writes fails at once', async (t) => {
  for (const reply of [failure(501, 'NotImplemented'), failure(400, 'NotImplemented'), bare501]) {
    const { storage, requests } = await mock(t, reply);
    await assert.rejects(storage.create('a', Buffer.from('a'), signal), {
      code: 'invalid-argument',
      message: /no conditional writes.* choose a provider/,
    });
    assert.equal(requests.length, 1);
  }
});

test('[AUTO-11] each upload carries the checksum that Object Lock demands', async (t) => {
  const completed = xml('CompleteMultipartUploadResult', '');
  const { storage, requests } = await mock(t, ok, ok, begun, ok, ok, completed);
  await storage.create('a', Buffer.from('a'), signal);
  for (const bytes of [9, 6 * MIB])
    await storage.write('b', Readable.from([randomBytes(bytes)]), signal);
  const uploads = requests.filter(({ method }) => method === 'PUT');
  assert.equal(uploads.length, 4);
  for (const { headers, body } of uploads)
    assert.equal(headers['content-md5'], createHash('md5').update(body).digest('base64'));
});

test('[AUTO-11] a list has the direct children on all pages, or fails', async (t) => {
  const pages = [page(['', 'a'], 'one'), page([], 'two'), page(['b', 'sub/c'])];
  const { storage, requests } = await mock(t, ...pages, page(['a'], ''), xml('html', '<p>hi</p>'));
  const files = ['a', 'b'].map((name) => ({ name, bytes: 3 }));
  assert.deepEqual(await storage.list(signal), files);
  assert.match(requests[2]!.url!, /continuation-token=two&delimiter=%2F&.*prefix=shop%2F$/);
  for (let i = 0; i < 2; i++) await assert.rejects(storage.list(signal), /list is incomplete/);
});

test('[AUTO-11] a body that ends early or hangs is no short file', async (t) => {
  const { storage } = await mock(
    t,
    (response) => response.writeHead(200, { 'content-length': 9, connection: 'close' }).end('half'),
    (response) => response.write('half'),
  );
  await assert.rejects(buffer(storage.read('a', signal)), { code: 'connection-lost' });
  const abort = new AbortController();
  await assert.rejects(async () => {
    for await (const _ of storage.read('a', abort.signal)) abort.abort();
  }, /ended early/);
});

test('[AUTO-11] parts have one size, and an error inside a 200 aborts the upload', async (t) => {
  const { storage, requests } = await mock(t, begun, ok, ok, ok, failure(200, 'InternalError'));
  const chunks = [7, 11 * MIB, 9].map((bytes) => randomBytes(bytes));
  await assert.rejects(storage.write('a', Readable.from(chunks), signal), /InternalError/);
  const parts = requests.slice(1, 4).map(({ body }) => body);
  assert.deepEqual([parts[0]!.length, parts[1]!.length], [5 * MIB, 5 * MIB]);
  assert.ok(Buffer.concat(parts).equals(Buffer.concat(chunks)));
  assert.equal(requests.at(-1)!.method, 'DELETE');
});

test('[AUTO-11] a wrong region, policy or address has a remedy', async (t) => {
  const region = [failure(301, 'PermanentRedirect'), failure(400, 'AuthorizationHeaderMalformed')];
  const { storage } = await mock(t, ...region, failure(403, 'AccessDenied'));
  for (const remedy of [/AWS_REGION/, /AWS_REGION/, /the policy in/]) {
    await assert.rejects(storage.list(signal), remedy);
  }
  assert.throws(() => s3Storage('s3://host:9000/bucket'), /AWS_ENDPOINT_URL/);
});

test("[AUTO-11] a variable puts the bucket into the host's name", async (t) => {
  await mock(t, ok);
  const sdk = await loadSdk();
  assert.equal(defaultClient(sdk).config.forcePathStyle, true);
  process.env['AWS_S3_FORCE_PATH_STYLE'] = 'false';
  assert.equal(defaultClient(sdk).config.forcePathStyle, false);
});

test('[AUTO-11] the client is given the endpoint, unless that is to be ignored', async (t) => {
  await mock(t, ok);
  const sdk = await loadSdk();
  assert.equal(defaultClient(sdk).config.isCustomEndpoint, true);
  process.env['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] = 'true';
  assert.equal(defaultClient(sdk).config.isCustomEndpoint, false);
});
