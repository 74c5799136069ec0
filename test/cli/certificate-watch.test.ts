/** Files of certificates that change while `serve` runs. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { CertificateFiles } from '../../src/cli/logins/certificate-watch.ts';
import type { CertificateTexts } from '../../src/index.ts';

let directory = '';
let taken: string[] = [];
let lines: string[] = [];

const node = {
  certificateExpiresAt: 0,
  /** A pair fits when both texts are the same. */
  renewCertificates: ({ cert, key }: CertificateTexts): void => {
    if (cert !== key) throw new Error('the key belongs to another one');
    taken.push(cert);
  },
  log: (level: string, line: string): void => void lines.push(`${level} ${line}`),
};

function watch(folder: string): CertificateFiles {
  const files = { tlsCert: join(folder, 'tls.crt'), tlsKey: join(folder, 'tls.key') };
  return new CertificateFiles(node, files, { cert: '1', key: '1' });
}

function save(folder: string, cert: string, key = cert): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'tls.crt'), cert);
  writeFileSync(join(folder, 'tls.key'), key);
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-pem-'));
  [taken, lines] = [[], []];
});
afterEach(() => rmSync(directory, { recursive: true }));

test('[CONF-15] files that are replaced one after the other are taken once they fit', async () => {
  save(directory, '1');
  const files = watch(directory);
  await files.check();
  for (const name of ['tls.crt', 'tls.key']) {
    writeFileSync(join(directory, 'new'), '2');
    renameSync(join(directory, 'new'), join(directory, name));
    await files.check();
  }
  await files.check();
  assert.deepEqual(taken, ['2']);
  assert.deepEqual(lines, [
    'info new connections use the new certificate, valid until 1970-01-01T00:00:00.000Z',
  ]);
});

test('[CONF-15] a secret of Kubernetes is taken when its link changes', async () => {
  const link = (version: string): void => {
    symlinkSync(version, join(directory, '..new'));
    renameSync(join(directory, '..new'), join(directory, '..data'));
  };
  save(join(directory, '..1'), '1');
  link('..1');
  for (const name of ['tls.crt', 'tls.key']) symlinkSync(`..data/${name}`, join(directory, name));
  const files = watch(directory);
  await files.check();
  save(join(directory, '..2'), '2');
  link('..2');
  await files.check();
  assert.deepEqual(taken, ['2']);
});

test('[CONF-15] a pair that does not fit, or is missing, is logged once', async () => {
  const files = watch(directory);
  for (let i = 0; i < 4; i++) await files.check();
  save(directory, '2', '3');
  for (let i = 0; i < 4; i++) await files.check();
  assert.deepEqual(taken, []);
  assert.equal(lines.length, 2);
  assert.match(
    lines[0] ?? '',
    /^error cannot read the PEM file.*the current certificate stays in use/,
  );
  assert.match(
    lines[1] ?? '',
    /^error the key belongs to another one; the current certificate stays/,
  );
});
