/** Imports a test's module without validating it. Each node's process imports it as well. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import { unbundleImports } from '../../src/system/unbundle.ts';

/** @throws HoldfastError `invalid-argument` if there is no default export */
export function importTest<Test>(file: string): Promise<Test> {
  return importDefault(file, '{ stateMachine, workload, check }');
}

/**
 * @param what a short description of the expected default export
 * @throws HoldfastError `invalid-argument` if there is none
 */
export async function importDefault<T>(file: string, what: string): Promise<T> {
  unbundleImports();
  let module: { readonly default?: T };
  try {
    module = (await import(pathToFileURL(resolve(file)).href)) as typeof module;
  } catch (error) {
    const text = `cannot load '${file}': ${messageOf(error)}`;
    throw new HoldfastError('invalid-argument', text, { cause: error });
  }
  if (module.default !== undefined) return module.default;
  const rule = `it has to \`export default ${what}\``;
  throw new HoldfastError('invalid-argument', `'${file}' has no default export: ${rule}`);
}
