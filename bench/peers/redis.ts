/** One Redis on loopback that syncs each write. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { adopt } from '../workspace.ts';

const DURABLE = ['--appendonly', 'yes', '--appendfsync', 'always', '--save', ''];

/** @throws Error if there is no `redis-server` on the PATH */
export function redisVersion(): string {
  const { stdout } = spawnSync('redis-server', ['--version'], { encoding: 'utf8' });
  const version = /v=(\S+)/.exec(stdout ?? '')?.[1];
  if (version !== undefined) return version;
  throw new Error('there is no redis-server: install that package from Debian or conda-forge');
}

/** Starts it with its data in `directory`. Clients retry until it listens. */
export function startRedis(directory: string, port: number): ChildProcess {
  redisVersion();
  const flags = [...DURABLE, '--bind', '127.0.0.1', '--port', String(port), '--dir', directory];
  return adopt(spawn('redis-server', flags, { stdio: 'ignore' }));
}
