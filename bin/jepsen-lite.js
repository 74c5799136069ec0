#!/usr/bin/env node
// A file of the repository, so that npx finds it, executable, whatever became of the build.
import { existsSync } from 'node:fs';

const modules = new URL('../dist/jepsen-lite/cli/main.js', import.meta.url);
const joined = new URL('../dist/bundle/jepsen-lite-main.js', import.meta.url);
// The package has only the bundle. A checkout uses it for `check`, where the time to load counts.
const prefersBundle = process.argv[2] === 'check' || !existsSync(modules);
const main = prefersBundle && existsSync(joined) ? joined : modules;
if (existsSync(main)) {
  await import(main.href);
} else {
  console.error('jepsen-lite: not built yet; run npm run build first');
  process.exitCode = 2;
}
