/**
 * `npm run test:deploy`: checks the files in `deploy` as far as a machine without a container
 * engine can, and the workflow for GitHub. It needs Linux, root, Debian's packages, the npm
 * registry and micromamba.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkCompose } from './compose.mjs';
import { buildImage, run } from './image.mjs';
import { checkKubernetes } from './kubernetes.mjs';
import { checkUnits } from './units.mjs';
import { checkWorkflow } from './workflow.mjs';

const [, program, directory] = process.argv;

/** Runs in its own mount namespace, whose mounts are removed when it ends. */
function tryImage() {
  const context = join(directory, 'context');
  for (const path of filesOfCheckout()) {
    cpSync(path, join(context, path), { recursive: true, verbatimSymlinks: true });
  }
  const image = buildImage('deploy/docker/Dockerfile', context, directory);
  writeFileSync(join(directory, 'image.json'), JSON.stringify(image));
  run('du', ['-sh', join(image.root, 'app')]);
  const lab = ['test/deploy/lab.mjs', directory];
  run('unshare', ['--mount', '--net', process.execPath, '--test-reporter=spec', ...lab]);
}

function filesOfCheckout() {
  const options = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { stdout } = spawnSync('git', options, { encoding: 'utf8', maxBuffer: 2 ** 26 });
  return stdout.split('\0').filter((path) => path !== '');
}

/** Installs Debian's packages whose commands are missing. */
function install() {
  const packages = { unshare: 'util-linux', ip: 'iproute2', 'systemd-analyze': 'systemd' };
  const missing = Object.entries(packages)
    .filter(([command]) => spawnSync(command, ['--version']).error !== undefined)
    .map(([, name]) => name);
  if (missing.length === 0) return;
  run('apt-get', ['update', '-q']);
  run('apt-get', ['install', '-q', '-y', '--no-install-recommends', ...missing]);
}

if (directory !== undefined) {
  tryImage();
} else {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-deploy-'));
  try {
    install();
    checkUnits(folder);
    checkKubernetes(folder);
    checkCompose(folder);
    checkWorkflow(folder);
    run('unshare', ['--mount', process.execPath, program, folder]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
