/** The real pm2, from npm. It is no dependency of this package. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const PM2 = 'pm2@7.0.4';
const INSTALL_MS = 300_000;

/** Resolves to the file of pm2's command. */
export async function installPm2(directory) {
  const flags = ['--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline'];
  const args = ['install', '--prefix', directory, ...flags, PM2];
  await promisify(execFile)('npm', args, { timeout: INSTALL_MS });
  return join(directory, 'node_modules/pm2/bin/pm2');
}

/** Returns a function that runs a command of pm2. Its daemon ends with the scenario. */
export function pm2For(scenario, program, variables) {
  // The path of a Unix socket must be short.
  const home = mkdtempSync(join(tmpdir(), 'pm2-'));
  // Without these two, pm2 asks its maker's server for a newer version.
  const offline = { PM2_DISCRETE_MODE: '1', PM2_DISABLE_VERSION_CHECK: '1' };
  const env = { ...variables, ...offline, HOME: home, PM2_HOME: home };
  const read = (name) =>
    existsSync(join(home, name)) ? readFileSync(join(home, name), 'utf8') : '';
  scenario.defer(() => {
    endDaemon(Number(read('pm2.pid')));
    scenario.log.push(read('pm2.log'), read('service.log'));
    rmSync(home, { recursive: true, force: true, maxRetries: 3 });
  });
  return async (command, ...args) => {
    const logged = command === 'start' ? ['--merge-logs', '--log', join(home, 'service.log')] : [];
    const run = scenario.start([program, command, ...args, ...logged], env);
    assert.equal(await run.exited, 0, run.output);
  };
}

/** The daemon leads a process group of its own, which contains its workers. */
function endDaemon(pid) {
  try {
    if (pid > 1) process.kill(-pid, 'SIGKILL');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}
