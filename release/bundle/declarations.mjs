/** Rollup's configuration for the declarations of the package's entries, in `dist/types`. */
import { rmSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { fileURLToPath } from 'node:url';
import { dts } from 'rollup-plugin-dts';
import { PACKAGE_ENTRIES } from '../../dist/src/system/package-entries.js';
import { chunksFor } from './chunks.mjs';

const built = (path) => fileURLToPath(new URL(`../../dist/${path}`, import.meta.url));
const entries = Object.entries(PACKAGE_ENTRIES)
  .filter(([name]) => name !== 'preloaded')
  .map(([name, path]) => [name, built(path.replace(/\.js$/, '.d.ts'))]);
const input = Object.fromEntries(entries);

const DECLARED = /^(?:interface|type|declare (?:abstract )?class) ([\w$]+)/gm;
const HARMLESS = new Set(['UNUSED_EXTERNAL_IMPORT', 'EMPTY_BUNDLE']);

/** A project that emits declarations has to name the types that it infers, also internal ones. */
function withAllTypesExported(code) {
  const exported = new Set((code.match(/^export .*/gm) ?? []).join().match(/[\w$]+/g));
  const names = new Set([...code.matchAll(DECLARED)].map(([, name]) => name));
  return `${code}export type { ${[...names].filter((name) => !exported.has(name)).join(', ')} };\n`;
}

export const declarations = {
  input,
  output: {
    dir: built('types'),
    chunkFileNames: 'shared.d.ts',
    minifyInternalExports: false,
    hoistTransitiveImports: false,
    onlyExplicitManualChunks: true,
    manualChunks: chunksFor({
      client: [input.client],
      library: [input.index],
      kit: [input['jepsen-lite'], input.conformance],
    }),
  },
  external: (id) => !id.startsWith('.') && !isAbsolute(id),
  treeshake: { moduleSideEffects: false },
  onwarn: ({ code, message }) => {
    // Public types may be built from types that no entry exports.
    if (!HARMLESS.has(code) && !message.includes('private shared type')) throw new Error(message);
  },
  plugins: [
    dts(),
    {
      name: 'holdfast',
      generateBundle(_, files) {
        rmSync(built('types'), { recursive: true, force: true });
        for (const file of Object.values(files)) {
          if (!file.isEntry) file.code = withAllTypesExported(file.code);
        }
      },
    },
  ],
};
