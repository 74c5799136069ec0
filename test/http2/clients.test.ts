/** The client of Node.js, which has an HTTP/2 of its own. */
import assert from 'node:assert/strict';
import { connect, type ClientHttp2Session } from 'node:http2';
import { test } from 'node:test';
import { serve } from './support/server.ts';

async function post(
  session: ClientHttp2Session,
  body: Uint8Array,
  headers: Readonly<Record<string, string>> = {},
): Promise<readonly [Buffer, unknown]> {
  const stream = session.request({ ':method': 'POST', ':path': '/echo', ...headers });
  const chunks: Buffer[] = [];
  let trailers: Record<string, unknown> = {};
  stream.on('data', (chunk: Buffer) => chunks.push(chunk));
  stream.on('trailers', (found: Record<string, unknown>) => (trailers = found));
  stream.end(body);
  await new Promise((resolve, reject) => stream.on('close', resolve).on('error', reject));
  return [Buffer.concat(chunks), trailers['done']];
}

test('[HTTP2-3] every header that Node.js can send arrives', async () => {
  const { port, streams } = await serve();
  const session = connect(`http://127.0.0.1:${port}`);
  // All characters that a header can have. Long ones are sent in the Huffman code.
  const codes = Array.from({ length: 256 }, (_, i) => i).filter((i) => i > 31 && i !== 127);
  const text = String.fromCharCode(...codes.slice(1));
  for (const value of [text, 'a', text.repeat(3), 'a', text]) {
    assert.equal(
      (await post(session, Buffer.alloc(0), { value, [`x-${value.length}`]: '' }))[1],
      'yes',
    );
    assert.equal(streams.at(-1)?.request.headers['value'], value);
  }
  session.destroy();
});

test('[HTTP2-4] many large bodies pass both ways at once', async () => {
  const { port, ended } = await serve();
  const session = connect(`http://127.0.0.1:${port}`);
  const bodies = Array.from({ length: 8 }, (_, i) => Buffer.alloc(300_000 + i, i + 1));
  const responses = await Promise.all(bodies.map((body) => post(session, body)));
  responses.forEach(([body, done], i) => {
    assert.ok(body.equals(bodies[i]!));
    assert.equal(done, 'yes');
  });
  session.close();
  await new Promise((resolve) => session.once('close', resolve));
  assert.equal(ended.streams, 8);
});

test('[HTTP2-5] thousands of streams that are cancelled at once end nothing else', async () => {
  const limits = { maxStreams: 1000, maxHeaderBytes: 4096 };
  const { port, ended } = await serve(undefined, { limits });
  const session = connect(`http://127.0.0.1:${port}`);
  for (let round = 0; round < 5; round++) {
    const streams = Array.from({ length: 900 }, () => {
      const stream = session.request({ ':method': 'POST', ':path': '/' });
      stream.on('error', () => undefined);
      return stream;
    });
    await new Promise((resolve) => session.ping(() => resolve(undefined)));
    for (const stream of streams) stream.close(8);
    assert.equal((await post(session, Buffer.from('on')))[0].toString(), 'on');
  }
  assert.ok(ended.streams > 4500, `${ended.streams}`);
  session.destroy();
});
