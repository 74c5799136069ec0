/** The text of a secret, the certificates that it yields, and ports that are left open. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { inspect } from 'node:util';
import { connect } from '../../src/client/index.ts';
import { Holdfast, MemoryLogStore, type StartOptions } from '../../src/index.ts';
import { certificatesIn, metricsTokensOf } from '../../src/wire/index.ts';
import { secretFromVariables, secretTls } from '../../src/wire/index.ts';
import { firstValidKey } from '../../src/wire/secret-certificates.ts';
import { lacks } from '../support/tools.ts';
import { failure } from './support/failure.ts';

const SECRET = '0123456789abcdef0123456789abcdef';
const OTHER = SECRET.toUpperCase();
const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
after(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}
const tlsOf = (secret: unknown) => secretTls({ secret })!;
const authorities = (secret: unknown) => certificatesIn(tlsOf(secret).ca).map((ca) => ca.subject);
const single = () => ({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });

test('[SECRET-1] the derivation is fixed', () => {
  // SHA-256 of the CA's public point, computed with Python's `hmac` and `openssl ec`.
  const vector = 'a2b3e7de2cc8a161d567ea9f2bcad32be73a386d7fef958a954d15516fe989bb';
  const tls = tlsOf(SECRET);
  const [ca, own] = [new X509Certificate(tls.ca), new X509Certificate(tls.cert)];
  const point = ca.publicKey.export({ type: 'spki', format: 'der' }).subarray(-65);
  assert.equal(createHash('sha256').update(point).digest('hex'), vector);
  assert.equal(ca.subject, `CN=Holdfast secret ${vector.slice(0, 16)}`);
  assert.ok(own.raw.toString('hex').includes(`8014${vector.slice(0, 40)}`), 'the id of the key');
  assert.equal(own.subject, 'CN=secret.holdfast.invalid');
  assert.equal(own.subjectAltName, 'DNS:secret.holdfast.invalid');
  assert.match(`${own.validFrom} ${own.validTo}`, / 1970 .* 9999 /);
  assert.notEqual(tlsOf(SECRET).key, tls.key);
});

test('[SECRET-1] numbers that are no key of the curve are skipped', () => {
  const high = 'ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc63255';
  const numbers = ['0'.repeat(64), `${high}1`, `${high}0`].map((one) => Buffer.from(one, 'hex'));
  const { key } = firstValidKey((attempt) => numbers[attempt]!);
  assert.equal(key.export({ format: 'jwk' }).d, numbers[2]!.toString('base64url'));
});

test('[SECRET-1] openssl verifies the chain', { skip: lacks('openssl') }, () => {
  const cert = file('cert.pem', tlsOf([SECRET, OTHER]).cert);
  for (const purpose of ['sslserver', 'sslclient']) {
    const words = ['verify', '-x509_strict', '-check_ss_sig', '-purpose', purpose, '-CAfile'];
    const verifies = (secret: string) =>
      spawnSync('openssl', [...words, file('ca.pem', tlsOf(secret).ca), cert]).status === 0;
    assert.deepEqual([SECRET, `${OTHER},${SECRET}`, OTHER].map(verifies), [true, true, false]);
  }
});

test('[SECRET-2] a secret means the same however it was pasted or saved', () => {
  const expected = [...authorities(SECRET), ...authorities(OTHER)];
  const pasted = `\ufeff${SECRET} ,\n${OTHER},\r\n`;
  const utf16 = Buffer.from(pasted, 'utf16le');
  const bigEndian = Buffer.from(utf16).swap16();
  const saved = [file('utf8', pasted), file('le', utf16), file('be', bigEndian)].map((path) =>
    secretFromVariables({ HOLDFAST_SECRET: '', HOLDFAST_SECRET_FILE: path }),
  );
  const ofVariable = secretFromVariables({ HOLDFAST_SECRET: pasted });
  for (const form of [[SECRET, `${OTHER}\n`], ofVariable, ...saved]) {
    assert.deepEqual(authorities(form), expected);
  }
  assert.equal(secretFromVariables({ HOLDFAST_SECRET: '' }), undefined);
});

test('[SECRET-2] a file that cannot be decoded never gives another secret', () => {
  const utf16 = Buffer.from(`\ufeff${SECRET}`, 'utf16le');
  for (const bytes of [utf16.subarray(2), Buffer.concat([utf16, Buffer.from('a')])]) {
    const secret = secretFromVariables({ HOLDFAST_SECRET_FILE: file('damaged', bytes) });
    assert.throws(() => authorities(secret), /save its file as UTF-8/);
  }
});

test('[SECRET-2] [SECRET-7] an unusable secret is rejected, and not quoted', async () => {
  const short = SECRET.slice(0, -1);
  const cases: [object, RegExp][] = [
    [{ secret: `${short}\n` }, /at least 32 characters.*openssl rand/],
    [{ secret: '' }, /at least 32/],
    [{ secret: [] }, /at least 32/],
    [{ secret: `${OTHER},${short}` }, /commas separate/],
    [{ secret: `${SECRET}\n${OTHER}` }, /one line/],
    [{ secret: null }, /must be a string/],
    [{ secret: SECRET, tls: tlsOf(OTHER) }, /secret and tls exclude each other/],
  ];
  for (const [options, rule] of cases) {
    assert.throws(() => Holdfast.check({ ...single(), ...options }), rule);
    const replica = { discover: () => [], store: new MemoryLogStore() };
    const calls = [
      Holdfast.start({ ...single(), ...options }),
      Holdfast.start({ ...replica, ...options }),
      connect({ discover: () => [], ...options }),
    ];
    for (const error of await Promise.all(calls.map(failure))) {
      assert.equal(error.code, 'invalid-argument');
      assert.match(error.message, rule);
      assert.ok(!inspect(error).includes(short));
    }
  }
  const empty = { HOLDFAST_SECRET_FILE: file('empty', '\n') };
  assert.throws(() => secretFromVariables(empty), /has no secret/);
  assert.throws(() => secretFromVariables({ ...empty, HOLDFAST_SECRET: SECRET }), /unset one/);
  assert.throws(
    () => secretFromVariables({ HOLDFAST_SECRET_FILE: SECRET }),
    (error) => /ENOENT/.test(String(error)) && !inspect(error).includes(short),
  );
});

const check = (options: Partial<StartOptions>) => Holdfast.check({ ...single(), ...options });

test('[SECRET-8] `check` knows which options leave a port open', () => {
  const { ca, cert, key } = tlsOf(SECRET);
  const listen = '192.0.2.1:7400';
  const open = [
    { listen },
    { listen: '[::]:7400', advertise: '127.0.0.1:7400' },
    { listen: '127.example:7400' },
    { listen, tls: { cert, key } },
    { http: { listen } },
  ];
  for (const options of open) {
    const rejection = { code: 'invalid-argument', message: /beyond loopback/ };
    assert.throws(() => check(options), rejection, inspect(options));
    assert.throws(() => check({ ...options, insecure: false }), rejection);
    check({ ...options, insecure: true });
  }
  const closed = [
    { listen: 'localhost:7400', advertise: listen },
    { listen: '[::1]:7400' },
    { listen, secret: SECRET },
    { listen, tls: { ca, cert, key } },
    { http: { listen, page: false } },
  ];
  for (const options of closed) check(options);
  for (const name of ['insecure', 'publicMetrics'])
    assert.throws(() => check({ [name]: 'false' }), RegExp(`${name} must be true or false`));
});

test('[SECRET-1400] the derivation of the token for metrics is fixed', () => {
  // Computed with Python's `hmac`.
  const vector = '70d7533ba3d6cf2b4af3f80e2385840a4ffc7e09488c44e1eed522a9c3de2b7d';
  assert.deepEqual(metricsTokensOf(` ${SECRET}\n`), [vector]);
});
