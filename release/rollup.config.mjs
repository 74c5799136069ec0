/**
 * Bundles the library and both commands into `dist/bundle`, which is all the code of the package.
 * It is one bundle, so each module is there once, and all entries share their classes.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MODULE_MARK } from '../dist/jepsen-lite/mutants/bundled-modules.js';
import { reportScript } from '../dist/jepsen-lite/report/script.js';
import { PACKAGE_ENTRIES } from '../dist/src/system/package-entries.js';
import { chunksFor } from './bundle/chunks.mjs';
import { compact } from './bundle/compact.mjs';
import { declarations } from './bundle/declarations.mjs';
import { withDirectImports } from './bundle/direct-imports.mjs';
import { lazyBuiltins } from './bundle/lazy-builtins.mjs';

const built = (path) => fileURLToPath(new URL(`../dist/${path}`, import.meta.url));
const pathFrom = (folder, file) => relative(folder, file).replaceAll('\\', '/');
const mapValues = (object, map) =>
  Object.fromEntries(Object.entries(object).map(([name, value]) => [name, map(value)]));

const OUTPUT = built('bundle');
/** The library's dependencies are bundled too. zod has 90 files, most of them translations. */
const JOINED = ['zod', 'croner', 'hysnappy'];
/** Each type of zod refers to its conversion to JSON Schema, which Holdfast never uses. */
const TO_JSON_SCHEMA = /^ *inst\._zod\.processJSONSchema = .*\);$/gm;
/** Warnings about zod's comments and circular imports, and `this` in TypeScript's emitted code. */
const HARMLESS = new Set(['INVALID_ANNOTATION', 'CIRCULAR_DEPENDENCY', 'THIS_IS_UNDEFINED']);

/** Modules that are loaded by their paths, most of them as processes or threads. */
const PROGRAMS = [
  'src/cli/main.js',
  'src/cli/hang-up.js',
  'src/cli/machines/library.js',
  'src/cli/locks/lock-guard.js',
  'src/embed/thread/holdfast-worker.js',
  'src/log-store/conformance/crash-child.js',
  'jepsen-lite/cli/seed-thread.js',
  'jepsen-lite/explain/replica-thread.js',
  'jepsen-lite/exploration/explorer-main.js',
  'jepsen-lite/mutants/trial-main.js',
  'jepsen-lite/real/child-preload.js',
  'jepsen-lite/real/crash-images/file-child.js',
  'jepsen-lite/real/crash-images/level-child.js',
  'jepsen-lite/real/crash-images/sqlite-child.js',
  'jepsen-lite/real/guard-main.js',
  'jepsen-lite/real/own-machine/node-main.js',
];
const ENTRIES = {
  ...PACKAGE_ENTRIES,
  ...Object.fromEntries(PROGRAMS.map((path) => [basename(path, '.js'), path])),
  'jepsen-lite-main': 'jepsen-lite/cli/main.js',
};

/** The last module is tiny, and would otherwise be one more file for each command. */
const NODE = [ENTRIES.index, 'src/embed/node-code.js', 'src/base/backup-status.js'];
/** The uses of the package that must load no more than they import. */
const USES = {
  // These start first, or replace modules before anything has loaded them.
  early: ['hang-up', 'lock-guard', 'trial-main', 'explorer-main'].map((name) => ENTRIES[name]),
  client: [ENTRIES.client],
  library: [ENTRIES.index],
  node: NODE,
  backups: [...NODE, 'src/backups/index.js'],
  http: [...NODE, 'src/gateways/http/index.js'],
  etcd: [...NODE, 'src/gateways/etcd/index.js'],
  // A service with `thread`: the program's side, and the Worker's.
  thread: [ENTRIES.index, 'src/embed/thread/thread-code.js'],
  worker: [ENTRIES.index, ENTRIES['holdfast-worker']],
  preloaded: [ENTRIES.preloaded],
  command: [ENTRIES.main],
  check: [ENTRIES['jepsen-lite-main'], 'jepsen-lite/cli/commands/check.js'],
};

/** Modules that work with the separate modules of a checkout, and their text in the bundle. */
const REPLACED = {
  'src/system/unbundle.js': 'export function unbundleImports() {}',
  'jepsen-lite/report/script.js': `export const reportScript = () => ${JSON.stringify(reportScript())};`,
};

/** The package itself may be inside a `node_modules` when it is bundled. */
const isOwn = (id) => id.startsWith(built(''));
const ownPath = (id) => pathFrom(built(''), id);
const packageOf = (id) => JOINED.find((name) => id.includes(join('node_modules', name, '/')));
const licenseOf = (name) => readFileSync(built(`../node_modules/${name}/LICENSE`), 'utf8');

/** The licenses of bundled packages require a copy of their text. */
function licenses({ moduleIds }) {
  const names = JOINED.filter((name) => moduleIds.some((id) => packageOf(id) === name));
  return names.map((name) => `/*! This file contains ${name}.\n\n${licenseOf(name)}*/`).join('\n');
}

/** Rewrites the paths that a module gives relative to itself. */
function withBundledPaths(code, id) {
  return code.replace(/(?<=new URL\(')[^']+(?=', import\.meta\.url\))/g, (path) => {
    const file = join(dirname(id), path);
    if (path.endsWith('/')) return `${pathFrom(OUTPUT, file) || '.'}/`;
    // An example in a comment or message names no file.
    if (!existsSync(file)) return path;
    if (!isOwn(file)) return pathFrom(OUTPUT, file);
    if (PROGRAMS.includes(ownPath(file))) return basename(file);
    throw new Error(`${ownPath(id)} names ${path}: add that to PROGRAMS`);
  });
}

/** TypeScript wraps the argument of `import()` in a call, where bundlers miss its comments. */
function withIgnoredImports(code) {
  return code.replace(/__rewriteRelativeImportExtension\((\/\* webpackIgnore[^)]*)\)/g, '$1');
}

const chunkOf = chunksFor(mapValues(USES, (paths) => paths.map(built)));

const modules = {
  input: mapValues(ENTRIES, built),
  output: {
    dir: OUTPUT,
    chunkFileNames: '[name].js',
    hoistTransitiveImports: false,
    // A short alias stands beside each name, in the export and in every import.
    minifyInternalExports: false,
    onlyExplicitManualChunks: true,
    // The fault kit recognizes these modules by their file in stack traces.
    manualChunks: (id, graph) =>
      id.startsWith(built('jepsen-lite/explain/ambient/')) ? 'ambient' : chunkOf(id, graph),
    banner: licenses,
  },
  onwarn: (warning) => {
    if (!HARMLESS.has(warning.code)) throw new Error(warning.message);
  },
  treeshake: { moduleSideEffects: (id, isExternal) => isExternal || isOwn(id) },
  plugins: [
    lazyBuiltins((id) => id.startsWith(built('src/'))),
    {
      name: 'holdfast',
      resolveId(id) {
        if (JOINED.includes(id)) return fileURLToPath(import.meta.resolve(id));
        return id.startsWith('.') || isAbsolute(id) ? null : false;
      },
      load: (id) => REPLACED[ownPath(id)] ?? null,
      transform(code, id) {
        if (!isOwn(id)) {
          return `${MODULE_MARK}${packageOf(id) ?? 'node'}\n${code.replace(TO_JSON_SCHEMA, '')}`;
        }
        const rewritten = withIgnoredImports(withBundledPaths(code, id));
        const body = withDirectImports(rewritten, id).replace(/^#!.*/, '');
        // Only dependencies lose unused code, so that users run what the tests have run. Rollup
        // once took a callback for unused whose caller came through `import()`, and removed it.
        return { code: `${MODULE_MARK}${ownPath(id)}\n${body}`, moduleSideEffects: 'no-treeshake' };
      },
      renderChunk(code) {
        return compact(code, this.parse(code));
      },
      generateBundle: () => rmSync(OUTPUT, { recursive: true, force: true }),
      /** Tells `src/link-entries.mjs` that the bundle is whole. */
      writeBundle: () => writeFileSync(join(OUTPUT, '.whole'), ''),
    },
  ],
};

export default [declarations, modules];
