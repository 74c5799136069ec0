/** Loads a server of etcd's API with etcd's own client, a program in Go that is built here. */
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { buildGo, GO_PACKAGES } from '../../test/etcd/conformance/go.ts';
import { microsEach, type ReadCpu } from '../load/client-handle.ts';
import type { Figures } from '../measure/figures.ts';
import { makeWorkspace } from '../workspace.ts';

const SOURCES = resolve('bench/peers/clientv3');
const run = promisify(execFile);

export interface EtcdClientSpec {
  readonly endpoint: string;
  readonly operation: 'put' | 'range' | 'watch';
  readonly inFlight?: number;
  /** For `watch`: the number of watchers, and the time between two puts. */
  readonly watchers?: number;
  readonly pauseMs?: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
}

let built: Promise<string> | undefined = undefined;

/** The program, which is built once. */
function program(): Promise<string> {
  built ??= build();
  return built;
}

async function build(): Promise<string> {
  const file = join(await makeWorkspace(), 'clientv3');
  try {
    await buildGo(SOURCES, ['build', '-o', file, '.'], 'fast');
  } catch (error) {
    const packages = GO_PACKAGES.join(' ');
    throw new Error(`no client in Go; on Debian: apt-get install ${packages}`, { cause: error });
  }
  return file;
}

export async function loadByGo(spec: EtcdClientSpec, serverCpuMs: ReadCpu): Promise<Figures> {
  const {
    endpoint,
    operation,
    inFlight = 1,
    watchers = 0,
    pauseMs = 0,
    warmUpMs,
    measureMs,
  } = spec;
  const file = await program();
  const options = {
    endpoint,
    operation,
    'in-flight': inFlight,
    watchers,
    pause: `${pauseMs}ms`,
    'warm-up': `${warmUpMs}ms`,
    time: `${measureMs}ms`,
  };
  const flags = Object.entries(options).map(([name, value]) => `-${name}=${value}`);
  const ended = run(file, flags);
  const [before, { stdout }] = await Promise.all([sleep(warmUpMs).then(serverCpuMs), ended]);
  const figures = JSON.parse(stdout) as { readonly perSecond: number };
  const operations = (figures.perSecond * measureMs) / 1000;
  return { ...figures, ...microsEach('serverMicros', before, await serverCpuMs(), operations) };
}
