/**
 * Uses the package as projects with other tools do: compilers, bundlers and test runners. What is
 * tried here is what the page "In your project" of the manual promises.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { checkJobs, JOB_PACKAGES } from './jobs.mjs';

const FILES = fileURLToPath(new URL('projects', import.meta.url));
const PRINTS = 'v 200';

const strict = { strict: true, outDir: 'out' };
/** The settings of NestJS and Express projects, and those that `tsc --init` writes. */
const SETTINGS = {
  commonjs: { module: 'commonjs', target: 'ES2021', skipLibCheck: true, ...strict },
  nodenext: { module: 'nodenext', target: 'ES2022', exactOptionalPropertyTypes: true, ...strict },
};
const TOOLS = ['typescript@5.9', '@types/node@26', 'tsx', 'esbuild'];
const BUNDLERS = ['rollup@4', '@rollup/plugin-node-resolve', 'webpack@5', 'webpack-cli'];
const TEST_RUNNERS = ['jest@30', 'vitest'];

/**
 * @param run runs a command in a folder and returns what it prints
 * @param tarball the packed package
 */
export async function checkProjects(run, directory, tarball) {
  const project = join(directory, 'projects');
  mkdirSync(project);
  cpSync(FILES, project, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
  const packages = [...TOOLS, ...JOB_PACKAGES, ...TEST_RUNNERS, ...BUNDLERS];
  await run(project, 'npm', 'install', tarball, ...packages);

  const prints = async (what, ...command) => {
    const said = (await run(project, ...command)).trim();
    if (said !== PRINTS) throw new Error(`${what} prints, in place of ${PRINTS}:\n${said}`);
    console.log(`projects: works with ${what}`);
  };
  for (const [name, compilerOptions] of Object.entries(SETTINGS)) {
    const file = `tsconfig.${name}.json`;
    const text = JSON.stringify({ compilerOptions, files: ['service.ts'] });
    writeFileSync(join(project, file), text);
    await run(project, 'npx', 'tsc', '-p', file);
    await prints(`TypeScript, module ${name}`, 'node', 'out/service.js');
  }
  // Not by npx, which may print warnings of its own.
  await prints('tsx', 'node_modules/.bin/tsx', 'service.ts');
  for (const [format, kind] of Object.entries({ esm: 'mjs', cjs: 'cjs' })) {
    const settings = ['--bundle', '--platform=node', `--format=${format}`, '--log-level=error'];
    // In a folder without packages, so that the bundle has to have everything.
    const bundle = join(directory, `bundle.${kind}`);
    await run(project, 'npx', 'esbuild', 'service.ts', ...settings, `--outfile=${bundle}`);
    await prints(`esbuild, format ${format}`, 'node', bundle);
  }
  await checkThread(run, prints, project, join(directory, 'bundles'));
  await checkSingleFiles(run, prints, project, directory);
  await checkTestRunners(run, project);
  await checkJobs(run, project);
}

async function checkTestRunners(run, project) {
  await run(project, 'npx', 'vitest', 'run', '--globals');
  console.log('projects: works with Vitest');
  const jest = ['node_modules/jest/bin/jest.js', '--testMatch', '**/*.test.mjs'];
  await run(project, 'node', '--experimental-vm-modules', ...jest);
  console.log('projects: works with Jest');
}

/** Rollup and webpack split a program at each `import()`, unless the package prevents it. */
async function checkSingleFiles(run, prints, project, directory) {
  await run(project, 'npx', 'esbuild', 'service.ts', '--outfile=service.mjs', '--log-level=error');
  const rolled = join(directory, 'rollup.mjs');
  await run(project, 'npx', 'rollup', 'service.mjs', '--plugin', 'node-resolve', '--file', rolled);
  await prints('Rollup', 'node', rolled);
  const settings = ['--target', 'node', '--mode', 'production', '--no-optimization-minimize'];
  await run(project, 'npx', 'webpack', './service.mjs', ...settings, '--output-path', 'webpack');
  // The copy leaves any other chunk behind.
  const packed = join(directory, 'webpack.cjs');
  cpSync(join(project, 'webpack/main.js'), packed);
  await prints('webpack', 'node', packed);
}

/** A node on its own thread, with a state machine whose effect the program handles. */
async function checkThread(run, prints, project, bundles) {
  await prints('a thread under tsx', 'node_modules/.bin/tsx', 'thread/main.ts', 'tsx.mjs');
  const settings = ['--bundle', '--platform=node', '--format=esm', '--log-level=error'];
  const output = [`--outdir=${bundles}`, '--out-extension:.js=.mjs'];
  await run(project, 'npx', 'esbuild', 'thread/main.ts', 'thread/node.ts', ...settings, ...output);
  await prints('a thread under esbuild', 'node', join(bundles, 'main.mjs'), 'node.mjs');
}
