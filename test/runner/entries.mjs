/** Writes the module that a test process starts with. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

/** `process.exit` would silently skip the remaining tests of a shared process. */
const NO_EXIT = `process.exit = () => {
  throw new Error('a test must not end the process it shares with others');
};`;
const SEEDING = `import { configureGlobal } from '${import.meta.resolve('fast-check')}';
configureGlobal({ seed: ${Number(process.env.PROPERTY_SEED ?? 1)} });`;

const quoted = (text) => JSON.stringify(text);

function hasProperties(path) {
  return readFileSync(path, 'utf8').includes("from 'fast-check'");
}

/** The arguments of `loadAlone` and `loadSuite`: a source file, and the URL of its compiled module. */
function loadArguments(path) {
  const compiled = pathToFileURL(resolve('dist', path.replace(/\.ts$/, '.js')));
  return `${quoted(path)}, ${quoted(compiled.href)}`;
}

function nicenessCode(niceness) {
  return `import os from 'node:os';
os.setPriority(Math.min(os.getPriority() + ${niceness}, os.constants.priority.PRIORITY_LOW));`;
}

function aloneCode(path, progress) {
  return [
    `progress.recordProgress(${quoted(progress)}, ${quoted(path)});`,
    `await progress.loadAlone(${loadArguments(path)});`,
  ];
}

/** Each file is a suite, so its hooks are for its own tests. */
function sharedCode(paths, progress, isTracked) {
  return [
    "import { describe } from 'node:test';",
    NO_EXIT,
    `progress.recordProgress(${quoted(progress)});`,
    ...paths.map((path) => {
      const loads = `progress.loadSuite(${loadArguments(path)}, ${isTracked(path)})`;
      return `describe(${quoted(path)}, () => ${loads});`;
    }),
  ];
}

/**
 * Writes the entry module for a group of test files into `directory`. Returns its path, the files,
 * and the path of the file in which the process records its progress. With a `niceness` the
 * process lowers its priority by that much. `isTracked` says which files keep the async hook.
 */
export function writeEntry(directory, files, number, { niceness = 0, isTracked }) {
  const [first] = files;
  // node:test reports a process that crashes by this name.
  const name = files.length === 1 ? first.replaceAll('/', '-') : first.split('/')[1];
  const entry = join(directory, `${name}-${number}.mjs`);
  const progress = join(directory, `${number}.jsonl`);
  const code = [
    `import * as progress from '${import.meta.resolve('./progress.mjs')}';`,
    ...(niceness > 0 ? [nicenessCode(niceness)] : []),
    ...(files.some(hasProperties) ? [SEEDING] : []),
    ...(files.length === 1 ? aloneCode(first, progress) : sharedCode(files, progress, isTracked)),
    'progress.recordHandlesAtEnd();',
  ];
  writeFileSync(entry, code.join('\n'));
  return { entry, files, progress };
}
