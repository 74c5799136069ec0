import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { DiskShim } from '../../../jepsen-lite/real/disk-shim/shim.ts';

export interface DiskFixture {
  readonly home: string;
  readonly directory: string;
  readonly troubleFile: string;
  readonly shim: DiskShim;
}

/** A directory for the test, and the library that intercepts access to it. */
export function diskFixture(t: TestContext): DiskFixture {
  const home = mkdtempSync(join(tmpdir(), 'holdfast-disk-'));
  t.after(() => rmSync(home, { recursive: true, force: true }));
  const directory = join(home, 'a');
  mkdirSync(directory);
  const shim = DiskShim.build(home);
  if (typeof shim === 'string') assert.fail(shim);
  const troubleFile = join(home, 'a.trouble');
  return { home, directory, troubleFile, shim };
}
