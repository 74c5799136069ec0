/** Lists the entries of the package, for the build, the bundler and `unbundle.ts`. */
import { readFileSync } from 'node:fs';

/** A value of `exports` in package.json. */
type Export = string | (Record<'types' | 'module' | 'default', string> & { require?: string });

interface PackageEntry {
  /** The file in `dist/bundle` that Node.js loads. */
  readonly bundled: URL;
  /** The compiled module from which the file `bundled` is built. */
  readonly module: URL;
}

/** Returns the entries for `import`, and then those that only `require` loads. */
export function packageEntries(root: URL): readonly PackageEntry[] {
  const text = readFileSync(new URL('package.json', root), 'utf8');
  const { exports } = JSON.parse(text) as { exports: Readonly<Record<string, Export>> };
  const all = Object.values(exports).filter((one) => typeof one !== 'string');
  const entry = (bundled: string, module: string): PackageEntry => ({
    bundled: new URL(bundled, root),
    module: new URL(module, root),
  });
  return [
    // Derive the compiled module's path from `types`: the export condition `module` may name
    // another file.
    ...all.map((one) => entry(one.default, one.types.replace(/\.d\.ts$/, '.js'))),
    ...all.flatMap((one) => (one.require === undefined ? [] : [entry(one.require, one.module)])),
  ];
}
