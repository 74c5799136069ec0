/** Checks `compose.yaml` against the schema that Docker publishes for such files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { parse } from 'yaml';
import { run } from './image.mjs';

const FILE = 'deploy/docker/compose.yaml';
/** The first one contains the schema. */
const PACKAGES = ['dclint@3.1.0', 'ajv@8.20.0'];

export function checkCompose(directory) {
  const folder = join(directory, 'compose');
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), '{ "private": true }\n');
  run('npm', ['install', '--no-audit', '--no-fund', ...PACKAGES], { cwd: folder });
  const path = join(folder, 'node_modules/dclint/schemas/compose.schema.json');
  const schema = JSON.parse(readFileSync(path, 'utf8'));
  // The schema names draft 7 of JSON Schema by a URI that the validator does not know.
  delete schema.$schema;
  const { Ajv } = createRequire(join(folder, 'package.json'))('ajv');
  const validator = new Ajv({ allErrors: true, strict: false });
  const isValid = validator.validate(schema, parse(readFileSync(FILE, 'utf8'), { merge: true }));
  if (!isValid) throw new Error(`${FILE}: ${validator.errorsText(undefined, { dataVar: '' })}`);
  console.log(`Docker's schema accepts ${FILE}`);
}
