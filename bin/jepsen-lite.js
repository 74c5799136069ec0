#!/usr/bin/env node
// A file of the repository, so that npx finds it, executable, whatever became of the build.
import { existsSync } from 'node:fs';

const modules = new URL('../dist/jepsen-lite/cli/main.js', import.meta.url);
const joined = new URL('../dist/bundle/check/main.js', import.meta.url);
// The package also has `check` joined into a few files, which load faster. A checkout runs the
// modules, because a build does not renew the joined files.
const isCheckout = existsSync(new URL('../src', import.meta.url));
const main = process.argv[2] === 'check' && existsSync(joined) && !isCheckout ? joined : modules;
if (existsSync(main)) {
  await import(main.href);
} else {
  console.error('jepsen-lite: not built yet; run npm run build first');
  process.exitCode = 2;
}
