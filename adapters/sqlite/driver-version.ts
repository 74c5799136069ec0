/** Detects a version of `better-sqlite3` that would crash this process when it opens a database. */
import { HoldfastError } from '../../src/base/index.ts';

/** From version 13 on, the driver needs Node-API 10, and does not check that it is there. */
const FIRST_WITH_NODE_API = 13;
const NEEDED_NODE_API = 10;

function installedVersion(importer: string): string {
  try {
    // Bundlers would follow an imported `createRequire`.
    const modules = process.getBuiltinModule('node:module');
    return modules.createRequire(importer)('better-sqlite3/package.json').version;
  } catch {
    // The driver is missing, which its import reports, or a bundler has moved this module.
    return '0';
  }
}

/**
 * @param importer the path or URL of a module from which the driver is found
 * @throws HoldfastError `wrong-driver` if this Node.js is too old for the installed driver
 */
export function checkDriverVersion(importer: string): void {
  if (Number(process.versions['napi']) >= NEEDED_NODE_API) return;
  const version = installedVersion(importer);
  if (Number.parseInt(version) < FIRST_WITH_NODE_API) return;
  const what = `the driver better-sqlite3 ${version} does not run in Node.js ${process.version}`;
  const remedy = 'use Node.js 22.14 or later, or run: npm install better-sqlite3@12';
  throw new HoldfastError('wrong-driver', `${what}: ${remedy}`);
}
