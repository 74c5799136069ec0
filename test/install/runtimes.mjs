/** Uses the package on Bun and Deno, as the page "In your project" of the manual promises. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const FILES = fileURLToPath(new URL('runtimes', import.meta.url));
/** The arguments that run a program. */
const RUNTIMES = { bun: ['run'], deno: ['run', '--allow-all'] };

/**
 * @param run runs a command in a folder and returns what it prints
 * @param tarball the packed package
 */
export async function checkRuntimes(run, directory, tarball) {
  const project = join(directory, 'runtimes');
  mkdirSync(project);
  cpSync(FILES, project, { recursive: true });
  // The install script of each package puts its program in place.
  const manifest = { private: true, allowScripts: { bun: true, deno: true } };
  writeFileSync(join(project, 'package.json'), JSON.stringify(manifest));
  await run(project, 'npm', 'install', tarball, 'bun@1', 'deno@2');
  for (const [name, options] of Object.entries(RUNTIMES)) {
    const program = `node_modules/.bin/${name}`;
    for (const file of ['cluster.mjs', 'service.mjs']) {
      const output = (await run(project, program, ...options, file)).trim();
      if (output !== 'ok') throw new Error(`on ${name}, ${file} prints:\n${output}`);
    }
    const [version] = /\d[\d.]+/.exec(await run(project, program, '--version'));
    console.log(`runtimes: a durable cluster and a client work on ${name} ${version}`);
  }
}
