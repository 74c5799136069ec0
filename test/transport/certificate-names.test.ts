/** The names that identify a certificate. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { certificateNames } from '../../src/wire/certificate-names.ts';

const FIXTURE = new URL('../../../test/transport/fixtures/names/report.pem', import.meta.url);

test('a certificate has common names, DNS names and URIs, and no part of a name is one', () => {
  const names = certificateNames(new X509Certificate(readFileSync(FIXTURE)));
  assert.deepEqual(names, [
    'report',
    'night, DNS:admin',
    'report.example',
    'spiffe://example/report',
    'x:a, DNS:admin',
  ]);
});
