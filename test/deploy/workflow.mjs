/** Checks the workflow for GitHub with actionlint from conda-forge. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { run } from './image.mjs';

const FILE = '.github/workflows/ci.yml';
const SITE_FILE = '.github/workflows/site.yml';
const PACKAGE = 'actionlint=1.7.12';

export function checkWorkflow(directory) {
  const prefix = join(directory, 'actionlint');
  run('micromamba', ['create', '-q', '-y', '-p', prefix, '-c', 'conda-forge', PACKAGE]);
  run(join(prefix, 'bin/actionlint'), [FILE, SITE_FILE]);
  const { jobs } = parse(readFileSync(FILE, 'utf8'));
  assert.equal(jobs.ci.steps.at(-1).run, '.ci/run ${{ matrix.part }}');
  console.log(`actionlint accepts ${FILE} and ${SITE_FILE}`);
}
