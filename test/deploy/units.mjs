/** Whether systemd accepts the units of `deploy/systemd`, and how well they are sandboxed. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './image.mjs';

const FROM = 'deploy/systemd';
const PROGRAM = '/opt/holdfast/node_modules/.bin/holdfast';
/** The highest accepted exposure, out of 10, in `systemd-analyze security`. */
const MOST_EXPOSED = 2;

export function checkUnits(directory) {
  const folder = join(directory, 'units');
  mkdirSync(folder);
  const units = readdirSync(FROM).filter((name) => /\.(?:service|timer)$/.test(name));
  for (const name of units) {
    const text = readFileSync(join(FROM, name), 'utf8');
    if (name.endsWith('.service') && !text.includes(PROGRAM))
      throw new Error(`${name}: no program`);
    // A command has to exist, and Holdfast is not installed here.
    writeFileSync(join(folder, name.replace('@.', '@a.')), text.replaceAll(PROGRAM, '/bin/true'));
  }
  const paths = readdirSync(folder).map((name) => join(folder, name));
  // `systemd-analyze` also exits with 0 after some warnings.
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', ...paths], {
    encoding: 'utf8',
  });
  const complaints = stderr.split('\n').filter((line) => line.includes(folder));
  if (status !== 0 || complaints.length > 0) throw new Error(`systemd-analyze verify: ${stderr}`);
  const threshold = ['--offline=true', `--threshold=${MOST_EXPOSED * 10}`];
  const node = join(folder, 'holdfast@a.service');
  run('systemd-analyze', ['security', ...threshold, node], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  console.log(`systemd takes ${units.join(', ')}`);
}
