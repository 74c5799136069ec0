/**
 * Bundles the library, the command `holdfast` and `jepsen-lite check` into `dist/bundle` for the
 * package: loading a file takes longer than running what is in it, and a node needs over 800.
 * All entries of the library are in one bundle, so that they share their classes.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageEntries } from '../dist/src/system/package-entries.js';

const built = (path) => fileURLToPath(new URL(`../dist/${path}`, import.meta.url));
const pathFrom = (folder, file) => relative(folder, file).replaceAll('\\', '/');
/** This package is bundled too: it has 90 files, most of them translations. */
const JOINED = 'zod';
/** Warnings about zod's comments and circular imports, and `this` in TypeScript's emitted code. */
const HARMLESS = new Set(['INVALID_ANNOTATION', 'CIRCULAR_DEPENDENCY', 'THIS_IS_UNDEFINED']);

/**
 * The other commands of `jepsen-lite` run as modules: they plant bugs in single files, or share
 * classes with the modules of users.
 */
const OTHER_COMMANDS = /^\.\/commands\/(?!check\.js)/;

/** The fault kit recognizes these modules by their paths in stack traces. */
const UNBUNDLED = built('jepsen-lite/explain/ambient/');

/** The package itself may be inside a `node_modules` when it is bundled. */
const isOwn = (id) => id.startsWith(built(''));

const bundle = (input, output, isLeftOut = () => false) => ({
  input,
  output: {
    dir: output,
    chunkFileNames: '[name].js',
    /** The license requires a copy of its text. */
    banner: ({ moduleIds }) => {
      const isJoined = moduleIds.some((id) => id.includes(`/node_modules/${JOINED}/`));
      if (!isJoined) return '';
      const license = new URL(`../node_modules/${JOINED}/LICENSE`, import.meta.url);
      return `/*! This file contains ${JOINED}.\n\n${readFileSync(license, 'utf8')}*/`;
    },
  },
  onwarn: (warning) => {
    if (!HARMLESS.has(warning.code)) throw new Error(warning.message);
  },
  external: (id) => !id.startsWith('.') && !isAbsolute(id) && id !== JOINED,
  treeshake: { moduleSideEffects: (id, isExternal) => isExternal || isOwn(id) },
  plugins: [
    {
      name: 'holdfast',
      resolveId: (id, importer) => {
        if (id === JOINED) return fileURLToPath(import.meta.resolve(JOINED));
        const file = join(dirname(importer ?? ''), id);
        const staysModule = isLeftOut(id) || file.startsWith(UNBUNDLED);
        return staysModule ? { id: pathFrom(output, file), external: true } : null;
      },
      load: (id) =>
        id === built('src/system/unbundle.js') ? 'export function unbundleImports() {}' : null,
      /**
       * Only dependencies lose unused code, so that users run what the tests have run. Rollup once
       * took a callback for unused whose caller came through `import()`, and removed its call.
       */
      transform: (_, id) => (isOwn(id) ? { moduleSideEffects: 'no-treeshake' } : null),
      /** Other files are found from the module that names them, which is in the package, too. */
      resolveImportMeta: (property, { chunkId, moduleId }) => {
        if (property !== 'url') return null;
        const path = pathFrom(dirname(join(output, chunkId)), moduleId);
        return `new URL(${JSON.stringify(path)}, import.meta.url).href`;
      },
    },
  ],
});

const library = packageEntries(new URL('../', import.meta.url)).map(({ bundled, module }) => [
  basename(bundled.pathname, '.js'),
  fileURLToPath(module),
]);
const command = ['main', 'hang-up', 'library', 'library-hooks'].map((name) => [
  name,
  built(`src/cli/${name}.js`),
]);

export default [
  bundle(Object.fromEntries([...library, ...command]), built('bundle')),
  bundle(built('jepsen-lite/cli/main.js'), built('bundle/check'), (id) => OTHER_COMMANDS.test(id)),
];
