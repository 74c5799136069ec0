#!/usr/bin/env node
// A file of the repository, so that npx finds it, executable, whatever became of the build.
import { existsSync } from 'node:fs';

const modules = new URL('../dist/jepsen-lite/cli/main.js', import.meta.url);
const joined = new URL('../dist/bundle/check/main.js', import.meta.url);
// The bundle of `check` loads faster. In a checkout, a build removes it once it is out of date.
const main = process.argv[2] === 'check' && existsSync(joined) ? joined : modules;
if (existsSync(main)) {
  await import(main.href);
} else {
  console.error('jepsen-lite: not built yet; run npm run build first');
  process.exitCode = 2;
}
