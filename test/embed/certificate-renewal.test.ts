/** Certificates that are replaced while a node runs. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls, createServer, type TLSSocket } from 'node:tls';
import { connect, Holdfast, MemoryLogStore, type CertificateTexts } from '../../src/index.ts';
import { dial } from '../../src/transport/tcp/dial.ts';
import { ExpiryWatch } from '../../src/transport/tcp/expiry-watch.ts';
import { RenewableTls } from '../../src/transport/tcp/renewable-tls.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/', import.meta.url);
const read = (name: string): string => readFileSync(new URL(name, FIXTURES), 'utf8');
const ca = read('renewal/ca.pem');

/** The files have both, certificate and key. */
function pair(name: string): CertificateTexts {
  const text = read(`renewal/${name}.pem`);
  return { key: text, cert: text };
}

const serialOf = ({ cert }: CertificateTexts): string => new X509Certificate(cert).serialNumber;
const [first, second] = [pair('first'), pair('second')];

/** The serial number of the certificate that a port shows to a new connection. */
async function serialAt(address: string): Promise<string | undefined> {
  const socket = connectTls({
    port: Number(address.split(':')[1]),
    host: '127.0.0.1',
    ca,
    ...first,
  });
  await once(socket, 'secureConnect');
  const shown = socket.getPeerX509Certificate()?.serialNumber;
  socket.destroy();
  return shown;
}

test('[CONF-12] new connections get the new certificate, and existing ones stay', async () => {
  const lines: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    tls: { ...first, ca },
    http: { listen: '127.0.0.1:0' },
    log: (_level, line) => lines.push(line),
  });
  const [, http = ''] = /serves HTTP on (\S+)/.exec(lines.join('\n')) ?? [];
  const endpoints = [node.address];
  await using client = await connect({ endpoints, tls: { ...first, ca }, exactlyOnce: false });
  assert.deepEqual(
    [await serialAt(node.address), await serialAt(http)],
    Array(2).fill(serialOf(first)),
  );
  const watch = client.registry.watch({ key: 'k' })[Symbol.asyncIterator]();
  const change = watch.next();
  node.renewCertificates(second);
  assert.equal(node.certificateExpiresAt, Date.parse(new X509Certificate(second.cert).validTo));
  assert.deepEqual(
    [await serialAt(node.address), await serialAt(http)],
    Array(2).fill(serialOf(second)),
  );
  await client.registry.put('k', 'v');
  assert.equal((await change).done, false);
  await watch.return?.();
  assert.deepEqual(
    lines.filter((line) => /closed|lost/.test(line)),
    [],
  );
});

test('[CONF-12] a node shows the new certificate where it connects itself', async () => {
  const tls = new RenewableTls({ ...first, ca });
  const server = createServer({ ...first, ca, requestCert: true });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const shown: (string | undefined)[] = [];
  for (const next of [first, second]) {
    tls.renew(next, { id: 'a', address });
    const accepted = once(server, 'secureConnection') as Promise<[TLSSocket]>;
    const socket = dial(address, tls, () => undefined);
    const [other] = await accepted;
    shown.push(other.getPeerX509Certificate()?.serialNumber);
    socket.destroy();
  }
  server.close();
  assert.deepEqual(shown, [serialOf(first), serialOf(second)]);
});

const endOf = ({ cert }: CertificateTexts): number => Date.parse(new X509Certificate(cert).validTo);

test('[CONF-18] after a renewal the end is that of the new certificate', () => {
  const tls = new RenewableTls(pair('ended'));
  assert.equal(tls.expiresAt, endOf(pair('ended')));
  tls.renew(first, { id: 'a', address: '127.0.0.1:7400' });
  assert.equal(tls.expiresAt, endOf(first));
});

test('[CONF-13] a certificate that others would reject is not taken, and the old one stays', () => {
  const tls = new RenewableTls({ ...first, ca });
  const owner = { id: 'a', address: '127.0.0.1:7400' };
  const outsider = { key: read('stranger.key'), cert: read('stranger.pem') };
  const cases: readonly (readonly [RegExp, CertificateTexts])[] = [
    [/tls.key belongs to another certificate/, { ...second, key: first.key }],
    [/tls.cert is not a PEM text/, { ...second, cert: 'x' }],
    [/cannot be used: tls.key is not a PEM text/, { ...second, key: 'x' }],
    [/tls.cert chains to the issuer .*, which is not in tls.ca/, outsider],
    [/tls.cert does not name a, but the present one does/, pair('other-id')],
    [/tls.cert does not name 127\.0\.0\.1/, pair('other-host')],
    [/tls.cert expired on /, pair('ended')],
  ];
  const before = [tls.cert, tls.key, tls.ca];
  for (const [rule, texts] of cases) {
    assert.throws(() => tls.renew(texts, owner), rule);
    assert.deepEqual([tls.cert, tls.key, tls.ca], before);
  }
  assert.throws(() => new RenewableTls(first).renew({ ...second, ca }, owner), /without tls.ca/);
});

test('[CONF-14] a certificate that is about to end is logged once a day', () => {
  const day = 86_400_000;
  const end = Date.parse(new X509Certificate(second.cert).validTo);
  const clock = { now: end - 20 * day, look: (): void => undefined };
  const said: string[] = [];
  const watch = new ExpiryWatch({
    environment: {
      setTimer: (delayMs, callback) => {
        clock.look = () => {
          clock.now += delayMs;
          callback();
        };
        return () => undefined;
      },
    },
    tls: second,
    notice: (line) => said.push(`${(end - clock.now) / day} ${line}`),
    now: () => clock.now,
  });
  while (clock.now < end + 2 * day) clock.look();
  watch.stop();
  assert.equal(said.length, 17);
  assert.match(said[0] ?? '', /^14 this node's certificate expires in 14 days, at 21\d\d-/);
  assert.match(said[14] ?? '', /^0 this node's certificate expired/);
});
