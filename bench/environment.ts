/** The properties of the machine that limit the figures. */
import { closeSync, fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { availableParallelism, cpus, loadavg, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { percentiles, type Percentiles } from './measure/statistics.ts';
import type { DurableStore } from './options.ts';
import { makeWorkspace, removeWorkspace } from './workspace.ts';

const ROUNDS = 300;
const BLOCK_BYTES = 4096;

export interface Environment {
  readonly date: string;
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGiB: number;
  readonly kernel: string;
  /** Load average of one minute before the start, caused by other programs. */
  readonly loadBefore: number;
  /** In ms: appending 4 KiB and fdatasync, on the device that holds the data. */
  readonly fsync: Percentiles;
  readonly fsyncModes: Readonly<Record<string, string>>;
  readonly versions: Readonly<Record<string, string>>;
}

/** The fsync setting of every contestant that has to be durable. */
const FSYNC_MODES = {
  sqlite: 'WAL: one fdatasync a batch',
  level: 'sync: true: one fdatasync a batch',
  etcd: 'its default: one fdatasync a batch of its log',
  limits: 'sqlite: synchronous=FULL; all others: one fdatasync a batch',
} as const;

export async function environment(
  stores: readonly DurableStore[],
  more: Readonly<Record<string, string>>,
): Promise<Environment> {
  return {
    date: new Date().toISOString(),
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cores: availableParallelism(),
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    loadBefore: loadavg()[0] ?? 0,
    fsync: await fsyncLatency(),
    fsyncModes: FSYNC_MODES,
    versions: {
      holdfast: versionIn(new URL('../../package.json', import.meta.url)),
      node: process.versions.node,
      ...(stores.includes('sqlite') ? await sqliteVersions() : {}),
      ...(stores.includes('level') ? { 'classic-level': versionOf('classic-level') } : {}),
      ...more,
    },
  };
}

async function fsyncLatency(): Promise<Percentiles> {
  const directory = await makeWorkspace();
  const descriptor = openSync(join(directory, 'log'), 'w');
  const block = new Uint8Array(BLOCK_BYTES).fill(7);
  const samples: number[] = [];
  for (let i = 0; i < ROUNDS; i++) {
    writeSync(descriptor, block);
    const started = performance.now();
    fdatasyncSync(descriptor);
    samples.push(performance.now() - started);
  }
  closeSync(descriptor);
  await removeWorkspace(directory);
  return percentiles(samples);
}

function versionOf(packageName: string): string {
  return versionIn(new URL(`../../node_modules/${packageName}/package.json`, import.meta.url));
}

function versionIn(file: URL): string {
  const parsed: { version?: string } = JSON.parse(readFileSync(file, 'utf8'));
  return parsed.version ?? 'unknown';
}

/** The driver loads only in the release of Node.js for which it was compiled. */
async function sqliteVersions(): Promise<Record<string, string>> {
  const { default: Database } = await import('better-sqlite3');
  const db = new Database(':memory:');
  const version = db.prepare<[], string>('SELECT sqlite_version()').pluck().get();
  db.close();
  return { 'better-sqlite3': versionOf('better-sqlite3'), sqlite: version ?? 'unknown' };
}

function ms(value: number): string {
  return `${value.toFixed(3)} ms`;
}

/** A few lines for the top of the tables. */
export function describe(here: Environment): string {
  const { cpu, cores, memoryGiB, kernel, loadBefore, fsync, fsyncModes, versions } = here;
  const names = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
  const modes = Object.entries(fsyncModes).map(([name, mode]) => `  ${name}: ${mode}`);
  return [
    `${cpu}, ${cores} cores, ${memoryGiB} GiB, kernel ${kernel}`,
    `load average before: ${loadBefore.toFixed(1)}`,
    names.join(', '),
    `fdatasync of 4 KiB: p50 ${ms(fsync.p50)}, p99 ${ms(fsync.p99)}, max ${ms(fsync.max)}`,
    'fsync mode',
    ...modes,
    '',
  ].join('\n');
}
