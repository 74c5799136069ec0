/** Measures what the installed package takes from a service: disk, time to start, and memory. */
import { execFile } from 'node:child_process';
import { cpSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import { initFor, takesCreate } from '../first-deploy.ts';
import type { Figures } from '../measure/figures.ts';
import { inRounds, type Contestant, type Point } from '../measure/rounds.ts';
import { measured } from '../package.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import { nameOfEarlier, type Bench, type Family } from './family.ts';

/** V8 returns the memory of a start after about eight seconds without work. */
const IDLE_MS = 20_000;
const QUICK_IDLE_MS = 500;

async function outputOf(cwd: string, command: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)(command, words, { cwd, timeout: 300_000 })).stdout.trim();
}

function sizeOf(folder: string): Figures {
  const files = readdirSync(folder, { encoding: 'utf8', recursive: true })
    .map((path) => statSync(join(folder, path)))
    .filter((file) => file.isFile());
  return { files: files.length, packageMb: files.reduce((sum, { size }) => sum + size, 0) / 1e6 };
}

/** Counts the files that the compiler loads for a program. */
async function compiledFiles(project: string, program: string): Promise<number> {
  writeFileSync(join(project, 'main.mts'), program);
  const types = ['--types', 'node', '--typeRoots', resolve('node_modules/@types')];
  const words = ['main.mts', '--module', 'nodenext', '--listFilesOnly', ...types];
  const compiler = resolve('node_modules/typescript/bin/tsc');
  return (await outputOf(project, process.execPath, compiler, ...words)).split('\n').length;
}

async function measureStart(project: string, name: string, idleMs: number): Promise<Figures> {
  const start = async (spec: object): Promise<Figures> =>
    JSON.parse(await outputOf(project, process.execPath, 'program.mjs', JSON.stringify(spec)));
  if (name !== 'holdfast') return { importMs: (await start({ name }))['importMs']! };
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const library = createRequire(join(project, 'program.mjs')).resolve(name);
  const create = await takesCreate(library);
  const [{ megabytes, ...times }] = await Promise.all([
    start({ name, address, idleMs, create }),
    initFor(library, { discover: address, cluster: 'bench' }),
  ]);
  return { ...times, idleMb: megabytes! - (await start({}))['megabytes']! };
}

/** Installs the package of the folder `root` in a new project; without a folder, BullMQ. */
async function install(label: string, idleMs: number, root?: string): Promise<Contestant<Point>> {
  const project = await makeWorkspace();
  const npm = (...words: string[]): Promise<string> =>
    outputOf(project, 'npm', ...words, '--silent', '--ignore-scripts');
  const name = root === undefined ? 'bullmq' : 'holdfast';
  const packages = root === undefined ? [name, 'ioredis'] : [`./${await npm('pack', root)}`];
  await npm('install', '--prefix', project, '--no-audit', ...packages);
  cpSync('bench/footprint/program.mjs', join(project, 'program.mjs'));
  const withImport = await compiledFiles(project, `import '${name}';`);
  const typeFiles = withImport - (await compiledFiles(project, ''));
  const fixed = { ...sizeOf(join(project, 'node_modules', name)), typeFiles };
  return {
    name: label,
    measure: async () => ({ ...fixed, ...(await measureStart(project, name, idleMs)) }),
    stop: () => removeWorkspace(project),
  };
}

async function run({ options, earlier, onRow, onFailure }: Bench): Promise<void> {
  if (!options.isPacked) return;
  const idleMs = options.quick ? QUICK_IDLE_MS : IDLE_MS;
  const contestants = [await install('holdfast', idleMs, join(measured().cli, '../..'))];
  if (earlier !== undefined) {
    const label = nameOfEarlier('holdfast', earlier.version);
    contestants.push(await install(label, idleMs, join(earlier.cli, '../..')));
  }
  if (options.bullMq) contestants.push(await install('bullmq', idleMs));
  const rounds = { points: [{ label: 'a lone replica' }], contestants, runs: options.runs };
  await inRounds({ family: 'footprint', ...rounds, onRow, onFailure });
  await Promise.all(contestants.map((contestant) => contestant.stop()));
}

export const footprint: Family = {
  name: 'footprint',
  about: 'the installed package, processor time to start, and memory above a plain HTTP service',
  columns: [
    { figure: 'files', title: 'files', digits: 0 },
    { figure: 'packageMb', title: 'MB', digits: 1 },
    { figure: 'typeFiles', title: 'files for tsc', digits: 0 },
    { figure: 'importMs', title: 'import ms', digits: 0 },
    { figure: 'readyMs', title: 'ready ms', digits: 0 },
    { figure: 'idleMb', title: 'idle MB', digits: 1 },
  ],
  headline: 'importMs',
  peerOf: (contestant) => (contestant === 'bullmq' ? undefined : 'bullmq'),
  run,
};
