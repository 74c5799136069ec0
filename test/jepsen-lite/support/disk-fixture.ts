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
  /** Undefined if the library cannot be built; the test can then only check the reason. */
  readonly shim: DiskShim | undefined;
}

/** A directory for the test, and the library that intercepts access to it. */
export function diskFixture(t: TestContext): DiskFixture {
  const home = mkdtempSync(join(tmpdir(), 'holdfast-disk-'));
  t.after(() => rmSync(home, { recursive: true, force: true }));
  const directory = join(home, 'a');
  mkdirSync(directory);
  const shim = DiskShim.build(home);
  if (typeof shim === 'string') assert.match(shim, /C compiler|needs Linux/);
  const troubleFile = join(home, 'a.trouble');
  return { home, directory, troubleFile, shim: typeof shim === 'string' ? undefined : shim };
}
