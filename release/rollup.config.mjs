/**
 * Joins the modules of `holdfast` and of `jepsen-lite check` into few files, `dist/cli`, for the
 * package: loading a file takes longer than running what is in it, and a short command needs 300.
 */
import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const built = (path) => fileURLToPath(new URL(`../dist/${path}`, import.meta.url));
/** This package is joined, too: it has 90 files, most of them translations. */
const JOINED = 'zod';
/** About comments and circular imports of zod, and `this` in code of the TypeScript compiler. */
const HARMLESS = new Set(['INVALID_ANNOTATION', 'CIRCULAR_DEPENDENCY', 'THIS_IS_UNDEFINED']);

/**
 * The other commands of `jepsen-lite` run as modules: they plant bugs in single files, or share
 * classes with the modules of users.
 */
const OTHER_COMMANDS = /^\.\/commands\/(?!check\.js)/;

const bundle = (input, output, isLeftOut = () => false) => ({
  input,
  output: {
    dir: output,
    chunkFileNames: '[name].js',
    /** The license asks for a copy. */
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
  external: (id) => isLeftOut(id) || (!id.startsWith('.') && !isAbsolute(id) && id !== JOINED),
  treeshake: { moduleSideEffects: (id) => !id.includes('/node_modules/') },
  plugins: [
    {
      name: 'holdfast',
      resolveId: (id) => (id === JOINED ? fileURLToPath(import.meta.resolve(JOINED)) : null),
      /** Other files are found from the module that names them, which is in the package, too. */
      resolveImportMeta: (property, { chunkId, moduleId }) => {
        if (property !== 'url') return null;
        const path = relative(dirname(join(output, chunkId)), moduleId).replaceAll('\\', '/');
        return `new URL(${JSON.stringify(path)}, import.meta.url).href`;
      },
    },
  ],
});

const entries = ['main', 'hang-up', 'library', 'library-hooks'];

export default [
  bundle(
    entries.map((name) => built(`src/cli/${name}.js`)),
    built('cli'),
  ),
  bundle(built('jepsen-lite/cli/main.js'), built('cli/check'), (id) => OTHER_COMMANDS.test(id)),
];
