/**
 * `npm run test:deploy`: checks the files in `deploy` as far as a machine without a container
 * engine can, and the workflow for GitHub. It needs Linux, root, Debian's packages, the npm
 * registry and micromamba.
 *
 * `--quick` is the short form for CI. The image then packs the checkout's bundle instead of
 * building it again.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { checkCompose } from './compose.mjs';
import { buildImage, run } from './image.mjs';
import { checkKubernetes } from './kubernetes.mjs';
import { checkUnits } from './units.mjs';
import { checkWorkflow } from './workflow.mjs';

const [, program, ...flags] = process.argv;
const { values, positionals } = parseArgs({
  options: { quick: { type: 'boolean' } },
  allowPositionals: true,
});
const [directory] = positionals;

/** Runs in its own mount namespace, whose mounts are removed when it ends. */
function tryImage() {
  const context = join(directory, 'context');
  for (const path of filesOfCheckout()) {
    cpSync(path, join(context, path), { recursive: true, verbatimSymlinks: true });
  }
  if (values.quick) lendBuild(context);
  const image = buildImage('deploy/docker/Dockerfile', context, directory);
  writeFileSync(join(directory, 'image.json'), JSON.stringify(image));
  run('du', ['-sh', join(image.root, 'app')]);
  const lab = ['test/deploy/lab.mjs', directory];
  run('unshare', ['--mount', '--net', process.execPath, '--test-reporter=spec', ...lab]);
}

function lendBuild(context) {
  run('npm', ['run', '-s', 'build:all']);
  for (const path of ['dist/bundle', 'dist/types']) {
    cpSync(path, join(context, path), { recursive: true });
  }
  // `npm pack` then skips `prepack`, which would delete the build.
  process.env.npm_config_ignore_scripts = 'true';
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
    run('unshare', ['--mount', process.execPath, program, folder, ...flags]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
