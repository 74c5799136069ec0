/** Builds etcd's own end-to-end tests from the sources that Debian has. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildGo, ETCD_SOURCES } from '../go.ts';
import type { TestProgram } from './test-run.ts';

const TESTS = join(ETCD_SOURCES, 'tests/e2e');
const CERTIFICATES = join(ETCD_SOURCES, 'integration/fixtures');

/**
 * The tests need etcd's server for these lines alone. Without it the build takes a tenth of the
 * time.
 */
const STUBS = {
  etcdserver: 'package etcdserver\n\nconst DefaultSnapshotCount = 100000\n',
  'clientv3/snapshot': `package snapshot

type Status struct {
	Hash      uint32
	Revision  int64
	TotalKey  int
	TotalSize int64
}
`,
};

/** @param programs the directory with the `etcd` and the `etcdctl` that the tests start */
export async function buildTests(directory: string, programs: string): Promise<TestProgram> {
  const file = join(directory, 'e2e.test');
  const overlay = writeOverlay(directory);
  await buildGo(TESTS, ['test', '-c', '-vet=off', `-overlay=${overlay}`, '-o', file, '.']);
  return { file, cwd: TESTS, options: ['-bin-dir', programs, '-cert-dir', CERTIFICATES] };
}

/** Writes the overlay that makes Go omit some files and replace others. */
function writeOverlay(directory: string): string {
  const replaced: Record<string, string> = {};
  for (const [name, text] of Object.entries(STUBS)) {
    const folder = join(ETCD_SOURCES, name);
    for (const file of readdirSync(folder)) {
      if (file.endsWith('.go')) replaced[join(folder, file)] = '';
    }
    const stub = join(directory, `${name.replace('/', '-')}.go`);
    writeFileSync(stub, text);
    replaced[join(folder, 'stub.go')] = stub;
  }
  const overlay = join(directory, 'overlay.json');
  writeFileSync(overlay, JSON.stringify({ Replace: replaced }));
  return overlay;
}
