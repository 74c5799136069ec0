/** Rules for the sources: sizes, imports between modules, pure modules, no unused exports. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { circlesIn } from './tidy/circles.ts';
import { sourceFiles, type SourceFile } from './tidy/sources.ts';

/** The other modules that each module may import; see docs/internals/modules.md. */
const ARROWS: Readonly<Record<string, readonly string[]>> = {
  'src/base': [],
  'src/system': ['src/base'],
  'src/metrics': ['src/base'],
  'src/raft': ['src/base'],
  'src/registry/schema': ['src/base'],
  'src/registry': ['src/base', 'src/registry/schema'],
  'src/machine-state': ['src/base', 'src/system'],
  'src/jobs': ['src/base', 'src/registry', 'src/machine-state'],
  'src/wire': ['src/base', 'src/system'],
  'src/connections': ['src/base', 'src/system', 'src/metrics', 'src/wire'],
  'src/log-store': ['src/base', 'src/system', 'src/raft'],
  'src/transport': [
    'src/base',
    'src/connections',
    'src/system',
    'src/raft',
    'src/log-store',
    'src/wire',
  ],
  'src/node': [
    'src/base',
    'src/system',
    'src/metrics',
    'src/raft',
    'src/log-store',
    'src/transport',
  ],
  'src/replica': ['src/base', 'src/raft', 'src/log-store', 'src/transport', 'src/node'],
  'src/protocol': ['src/base', 'src/registry/schema', 'src/wire'],
  'src/server': [
    'src/base',
    'src/connections',
    'src/system',
    'src/metrics',
    'src/node',
    'src/raft',
    'src/registry',
    'src/jobs',
    'src/protocol',
    'src/wire',
    'src/transport',
  ],
  'src/client': [
    'src/base',
    'src/metrics',
    'src/system',
    'src/protocol',
    'src/registry/schema',
    'src/wire',
  ],
  'src/gateways/http': [
    'src/gateways/http2',
    'src/base',
    'src/system',
    'src/connections',
    'src/metrics',
    'src/protocol',
    'src/client',
    'src/wire',
  ],
  'src/gateways/http2': ['src/base', 'src/connections', 'src/system'],
  'src/gateways/etcd': [
    'src/base',
    'src/metrics',
    'src/connections',
    'src/system',
    'src/protocol',
    'src/registry/schema',
    'src/wire',
    'src/gateways/http2',
  ],
  'src/backups': [
    'src/base',
    'src/system',
    'src/log-store',
    'src/node',
    'src/replica',
    'src/protocol',
    'src/registry',
  ],
  'src/settings': [
    'src/base',
    'src/system',
    'src/log-store',
    'src/node',
    'src/registry',
    'src/protocol',
    'src/server',
    'src/client',
  ],
  'src/stores': ['src/base', 'src/system', 'src/log-store', 'adapters/sqlite', 'adapters/level'],
  'src/embed': [
    'src/stores',
    'src/settings',
    'adapters/s3',
    'src/backups',
    'src/log-store',
    'src/replica',
    'src/base',
    'src/connections',
    'src/system',
    'src/metrics',
    'src/node',
    'src/protocol',
    'src/server',
    'src/jobs',
    'src/transport',
    'src/client',
    'src/gateways/http',
    'src/gateways/etcd',
    'src/wire',
  ],
  'src/machine': [
    'src/base',
    'src/system',
    'src/node',
    'src/registry',
    'src/machine-state',
    'src/client',
    'src/embed',
  ],
  'src/cli': [
    'src/stores',
    'src/settings',
    'src/backups',
    'src',
    'src/embed',
    'src/base',
    'src/system',
    'src/client',
    'src/protocol',
    'src/log-store',
    'adapters/sqlite',
  ],
  'adapters/sqlite': ['src/base', 'src/raft', 'src/log-store'],
  'adapters/express': ['src/base', 'src/system', 'src/client'],
  'adapters/s3': ['src/base', 'src/backups'],
  'adapters/level': ['src/base', 'src/raft', 'src/log-store'],
};
/**
 * A module that one file of another may load with `import()`. `inspectBackup` reads a snapshot
 * with the state machine, which no other call of a client needs.
 */
const LAZY: Readonly<Record<string, { readonly file: string; readonly module: string }>> = {
  'src/client': { file: 'backup-file.ts', module: 'src/registry' },
};
const PURE_MODULES = [
  'src/base',
  'src/metrics',
  'src/raft',
  'src/registry',
  'src/registry/schema',
  'src/jobs',
];
const AMBIENT = new RegExp(
  [
    'Date\\.now',
    'new Date\\b',
    'Math\\.random',
    'performance\\.',
    'setTimeout',
    'setInterval',
    'setImmediate',
    'queueMicrotask',
    'process\\.',
    'crypto\\.',
  ]
    .map((name) => `\\b${name}`)
    .join('|'),
);
const MAX_COLUMNS = 100;
const MAX_LINES = 500;

const files = sourceFiles();

function moduleOf(path: string): string {
  const parts = path.split('/');
  if (path.startsWith('src/') || path.startsWith('adapters/')) {
    if (path.startsWith('src/registry/schema/')) return 'src/registry/schema';
    if (path.startsWith('src/gateways/')) return parts.slice(0, 3).join('/');
    // A file directly in `src` belongs to the module `src`.
    return parts.slice(0, parts.length === 2 ? 1 : 2).join('/');
  }
  return parts[0] ?? path;
}

function importsOf(file: SourceFile): string[] {
  const found: string[] = [];
  const pattern = /^\s*(?:import|export)\b[^'";]*?from\s+'([^']+)'|^\s*import\s+'([^']+)'/gms;
  for (const match of file.text.matchAll(pattern)) found.push(match[1] ?? match[2] ?? '');
  for (const match of file.text.matchAll(/\bimport\('([^']+)'\)/g)) found.push(match[1] ?? '');
  return found;
}

/** The path of the imported file; undefined for a package. */
function targetOf(file: SourceFile, specifier: string): string | undefined {
  return specifier.startsWith('.')
    ? relative('.', resolve(dirname(file.path), specifier))
    : undefined;
}

/** Whether the file loads `module` with `import()` only, as `LAZY` allows. */
function isLazy(file: SourceFile, specifier: string, module: string): boolean {
  const lazy = LAZY[moduleOf(file.path)];
  if (lazy?.module !== module || basename(file.path) !== lazy.file) return false;
  return (
    file.text.split(specifier).length === 2 && file.text.includes(`await import('${specifier}')`)
  );
}

test('no file is longer than 500 lines and no line wider than 100 columns', () => {
  const faults: string[] = [];
  for (const file of files) {
    if (file.lines.length > MAX_LINES) faults.push(`${file.path}: ${file.lines.length} lines`);
    file.lines.forEach((line, i) => {
      if (line.length > MAX_COLUMNS) faults.push(`${file.path}:${i + 1}: ${line.length} columns`);
    });
  }
  assert.deepEqual(faults, []);
});

test('modules import only the modules that docs/internals/modules.md allows', () => {
  const faults: string[] = [];
  for (const file of files) {
    const module = moduleOf(file.path);
    const allowed = ARROWS[module];
    if (allowed === undefined) continue;
    for (const specifier of importsOf(file)) {
      const path = targetOf(file, specifier);
      if (path === undefined) {
        if (PURE_MODULES.includes(module)) faults.push(`${file.path} imports ${specifier}`);
        continue;
      }
      const target = moduleOf(path);
      if (target === module || isLazy(file, specifier, target)) continue;
      // Only the registry itself may import single files of its schema.
      const isClosed = target === 'src/registry/schema' && module !== 'src/registry';
      if (!allowed.includes(target) || (isClosed && basename(path) !== 'index.ts')) {
        faults.push(`${file.path} imports ${specifier}`);
      }
    }
  }
  assert.deepEqual(faults, []);
});

test('the tables of modules.md list each module with the imports that it is allowed', () => {
  const modules = Object.keys(ARROWS);
  // The last column names modules by the end of their paths.
  const named = (name: string): string[] =>
    name === 'index' ? ['src'] : modules.filter((path) => path.endsWith(`/${name}`));
  const listed: Record<string, string[]> = {};
  const rows = readFileSync('docs/internals/modules.md', 'utf8').matchAll(
    /^\| (`.*`) \| .* \| (.*) \|$/gm,
  );
  for (const [, paths = '', imports = ''] of rows) {
    for (const path of paths.replaceAll('`', '').split(', ')) {
      if (path !== 'src/index.ts') listed[path] = imports.split(', ').flatMap(named).toSorted();
    }
  }
  const allowed = Object.entries(ARROWS).map(([path, imports]) => [path, imports.toSorted()]);
  assert.deepEqual(listed, Object.fromEntries(allowed));
});

test("a module's tsconfig references only modules that it may import", () => {
  for (const [module, allowed] of Object.entries(ARROWS)) {
    const config: unknown = JSON.parse(readFileSync(join(module, 'tsconfig.json'), 'utf8'));
    assert.ok(typeof config === 'object' && config !== null && 'references' in config);
    assert.ok(Array.isArray(config.references));
    const references = config.references.map((reference: { path: string }) =>
      relative('.', resolve(module, reference.path)),
    );
    const isWithin = (path: string): boolean => path.startsWith(`${module}/`);
    const surplus = references.filter(
      (path) => !isWithin(path) && !allowed.includes(path) && LAZY[module]?.module !== path,
    );
    assert.deepEqual(surplus, [], `${module}/tsconfig.json`);
  }
});

test('no files outside the tests import each other in a circle, types included', () => {
  const graph = new Map<string, Set<string>>();
  for (const file of files.filter(({ path }) => !path.startsWith('test/'))) {
    const targets = importsOf(file).map((specifier) => targetOf(file, specifier));
    graph.set(file.path, new Set(targets.filter((path) => path !== undefined)));
  }
  assert.deepEqual(circlesIn(graph), []);
});

test('no folders of src or of a large module import each other in a circle', () => {
  for (const module of [
    'src',
    'src/client',
    'src/registry',
    'src/node',
    'src/server',
    'src/gateways/etcd',
  ]) {
    // A file outside the subfolders counts as a folder of its own.
    const locationOf = (path: string): string => path.slice(module.length + 1).replace(/\/.*/, '');
    const graph = new Map<string, Set<string>>();
    for (const file of files.filter(({ path }) => path.startsWith(`${module}/`))) {
      const location = locationOf(file.path);
      const locations = graph.get(location) ?? new Set();
      graph.set(location, locations);
      for (const specifier of importsOf(file)) {
        const path = targetOf(file, specifier);
        if (path?.startsWith(`${module}/`) === true) locations.add(locationOf(path));
      }
    }
    assert.deepEqual(circlesIn(graph), [], module);
  }
});

test('importing the client loads no file of the registry but its schema', () => {
  const entry = pathToFileURL('dist/src/client/index.js').href;
  const hooks = `import { writeSync } from 'node:fs';
    export async function load(url, context, next) {
      writeSync(1, url + '\\n');
      return await next(url, context);
    }`;
  const program = `import { register } from 'node:module';
    register('data:text/javascript,' + encodeURIComponent(${JSON.stringify(hooks)}));
    await import(${JSON.stringify(entry)});`;
  const loaded = execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
  }).split('\n');
  const registry = loaded.filter((url) => url.includes('/dist/src/registry/'));
  assert.ok(registry.length > 0 && loaded.includes(entry));
  assert.deepEqual(
    registry.filter((url) => !url.includes('/dist/src/registry/schema/')),
    [],
  );
});

test('the pure modules use no async, clock, randomness or timers', () => {
  const faults: string[] = [];
  for (const file of files.filter((one) => PURE_MODULES.includes(moduleOf(one.path)))) {
    file.code.forEach((line, i) => {
      if (/\basync\b/.test(line) || AMBIENT.test(line))
        faults.push(`${file.path}:${i + 1}: ${line}`);
    });
  }
  assert.deepEqual(faults, []);
});

test('only the environment of src/node uses a clock, randomness or timers', () => {
  const faults: string[] = [];
  for (const file of files.filter((one) => moduleOf(one.path) === 'src/node')) {
    if (file.path === 'src/node/runtime/system-environment.ts') continue;
    file.code.forEach((line, i) => {
      if (AMBIENT.test(line)) faults.push(`${file.path}:${i + 1}: ${line}`);
    });
  }
  assert.deepEqual(faults, []);
});

test('there are no notes of unfinished work, focused tests or suppressed types', () => {
  const faults: string[] = [];
  const forbidden = /\b(TODO|FIXME|XXX|HACK)\b|@ts-ignore|@ts-expect-error|\.(only|todo)\(/;
  const untyped = /: any\b|as any\b/;
  for (const file of files) {
    if (file.path === 'test/tidy.test.ts') continue;
    file.lines.forEach((line, i) => {
      // The words "as any" are fine in a comment.
      if (forbidden.test(line) || untyped.test(file.code[i]!)) {
        faults.push(`${file.path}:${i + 1}: ${line.trim()}`);
      }
    });
  }
  assert.deepEqual(faults, []);
});

test('each export is used by another file or is part of a public entry', () => {
  const entries = ['src/index.ts', 'src/client/index.ts', 'src/log-store/conformance/index.ts'];
  const fileCounts = new Map<string | undefined, number>();
  for (const word of files.flatMap(({ text }) => [...new Set(text.match(/\w+/g))])) {
    fileCounts.set(word, (fileCounts.get(word) ?? 0) + 1);
  }
  const faults: string[] = [];
  for (const file of files.filter((one) => /^(src|adapters|jepsen-lite)\//.test(one.path))) {
    if (entries.includes(file.path) || file.path.endsWith('/index.ts')) continue;
    const pattern =
      /^export (?:declare )?(?:abstract )?(?:const|let|function\*?|class|type|interface) (\w+)/gm;
    for (const [, name] of file.text.matchAll(pattern)) {
      const word = new RegExp(`\\b${name}\\b`);
      const usedHere = file.text.split(word).length > 2;
      const isType = new RegExp(`^export (type|interface) ${name}\\b`, 'm').test(file.text);
      // A type that only its own file uses may be part of another exported type.
      if (isType && usedHere) continue;
      if (fileCounts.get(name) === 1) faults.push(`${file.path}: ${name}`);
    }
  }
  assert.deepEqual(faults, []);
});

test('no file names a machine: no absolute path, no address of a package registry', () => {
  const faults: string[] = [];
  for (const file of files) {
    file.lines.forEach((line, i) => {
      if (/\/(work|root|home)\//.test(line)) faults.push(`${file.path}:${i + 1}`);
    });
  }
  assert.deepEqual(
    faults.filter((fault) => !fault.startsWith('test/tidy.test.ts')),
    [],
  );
  assert.doesNotMatch(readFileSync('package-lock.json', 'utf8'), /"resolved": "https?:/);
});
