/** `npm pack` packs everything that users import, and nothing else. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path/posix';
import { before, test } from 'node:test';
import { linkedFiles } from '../docs/links.ts';
import { WITH_BUNDLE } from '../support/bundle.ts';

interface Manifest {
  readonly bin: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta: Readonly<Record<string, { readonly optional: boolean }>>;
}

const manifest: Manifest = JSON.parse(readFileSync('package.json', 'utf8'));
const IMPORT = /^(?:import|export)\b[^;'"]*?\bfrom '([^']+)'|\bimport\('([^']+)'\)/gm;
const ADAPTER = /^dist\/bundle\/(sqlite|level|s3)(-medium)?\.js$/;
const codeOf = (path: string) =>
  readFileSync(path, 'utf8').replaceAll(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, '');
let packed = new Set<string>();

/** The package of `name/entry` or `@scope/name/entry`. */
function packageOf(specifier: string): string {
  return /^(?:@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier;
}

before(() => {
  const args = ['pack', '--dry-run', '--json', '--ignore-scripts'];
  const output = execFileSync('npm', args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [report]: { files: { path: string }[] }[] = JSON.parse(output);
  packed = new Set(report?.files.map(({ path }) => path));
});

test('the package contains all its entry points, with their types', () => {
  const targets = Object.values(manifest.exports).flatMap((target) =>
    typeof target === 'string' ? [target] : Object.values(target),
  );
  for (const target of [...targets, ...Object.values(manifest.bin)]) {
    assert.ok(packed.has(target.replace(/^\.\//, '')), target);
  }
  for (const file of ['README.md', 'LICENSE', 'SECURITY.md', 'SPEC.md', 'CHANGELOG.md']) {
    assert.ok(packed.has(file), file);
  }
});

test('every link of a packed page leads to a packed file or folder', () => {
  const paths = [...packed];
  const isPacked = (target: string): boolean =>
    packed.has(target) || paths.some((path) => path.startsWith(join(target, '/')));
  const dead = paths
    .filter((path) => path.endsWith('.md'))
    .flatMap((page) => linkedFiles(page).flatMap((to) => (isPacked(to) ? [] : `${page}: ${to}`)));
  assert.deepEqual(dead, []);
});

test('every import of a packed module is packed too, or a dependency', WITH_BUNDLE, () => {
  const installed = { ...manifest.dependencies, ...manifest.peerDependencies };
  const faults: string[] = [];
  let imports = 0;
  for (const path of packed) {
    if (!/\.(js|d\.ts)$/.test(path)) continue;
    const code = codeOf(path);
    for (const [, fixed, loaded] of code.matchAll(IMPORT)) {
      const specifier = fixed ?? loaded ?? '';
      imports++;
      const isThere = specifier.startsWith('.')
        ? packed.has(
            join(path, '..', path.endsWith('.ts') ? specifier.replace(/js$/, 'd.ts') : specifier),
          )
        : specifier.startsWith('node:') || Object.hasOwn(installed, packageOf(specifier));
      if (!isThere) faults.push(`${path} imports ${specifier}`);
    }
  }
  assert.deepEqual(faults, []);
  assert.ok(imports > 500, `${imports} imports seen`);
});

test('the library has no import.meta, which Jest cannot turn into CommonJS', () => {
  const reached = new Set(['dist/src/preloaded.js', 'dist/bundle/preloaded.js']);
  for (const path of reached) {
    const code = codeOf(path);
    assert.ok(!code.replaceAll(/"[^"\n]*"/g, '').includes('import.meta'), path);
    for (const [, fixed] of code.matchAll(IMPORT))
      if (fixed?.startsWith('.')) reached.add(join(path, '..', fixed));
  }
  assert.ok(reached.has('dist/adapters/s3/client.js'));
});

test('only the bundle is packed, and only drivers in use must be installed', WITH_BUNDLE, () => {
  const foreign = [...packed].filter(
    (path) => path.startsWith('dist/') && !/^dist\/(bundle\/.*\.js|types\/.*\.d\.ts)$/.test(path),
  );
  assert.deepEqual(foreign, []);
  for (const driver of Object.keys(manifest.peerDependencies)) {
    assert.equal(manifest.peerDependenciesMeta[driver]?.optional, true, driver);
    const users = [...packed].filter(
      (path) => path.endsWith('.js') && readFileSync(path, 'utf8').includes(`from '${driver}'`),
    );
    assert.ok(users.length > 0 && users.every((path) => ADAPTER.test(path)), users.join());
  }
});

test('the package is small, and has each module once', WITH_BUNDLE, () => {
  const paths = [...packed];
  const bytes = paths.reduce((sum, path) => sum + statSync(path).size, 0);
  assert.ok(paths.length <= 450, `${paths.length} files`);
  assert.ok(bytes <= 9e6, `${bytes} bytes`);
  assert.ok(paths.filter((path) => path.endsWith('.d.ts')).length <= 20);
  const modules = paths
    .filter((path) => path.endsWith('.js'))
    .flatMap((path) => readFileSync(path, 'utf8').match(/^\/\/# module .*\.js$/gm) ?? []);
  assert.ok(modules.length > 1000, `${modules.length} modules seen`);
  assert.equal(new Set(modules).size, modules.length);
});

test('`tsc` is the compiler of the project, not the older one that bundles declarations', () => {
  const remedy = 'package-lock.json must keep @typescript/old inside @typescript/typescript6';
  assert.match(realpathSync('node_modules/.bin/tsc'), /node_modules\/typescript\//, remedy);
});

test('package-lock.json names the binaries of every platform, so that npm ci takes it', () => {
  interface Locked {
    readonly optionalDependencies?: Readonly<Record<string, string>>;
  }
  const { packages }: { packages: Record<string, Locked> } = JSON.parse(
    readFileSync('package-lock.json', 'utf8'),
  );
  const wanted = Object.values(packages).flatMap((one) =>
    Object.keys(one.optionalDependencies ?? {}),
  );
  // npm leaves a platform out of the file if its registry does not have the binary.
  const missing = wanted.filter((name) => packages[`node_modules/${name}`] === undefined);
  assert.deepEqual(missing, []);
});
