/**
 * Checks the objects in `deploy/kubernetes*` against the types of Kubernetes' API. The compiler also
 * finds misspelt fields, which a check by schema lets pass.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { run } from './image.mjs';

const FROM = 'deploy/kubernetes';
const EMBEDDED = 'deploy/kubernetes-embedded';
const PACKAGES = ['kubernetes-models@4.5.1', '@kubernetes-models/cert-manager@4.4.4'];
/** Modules of groups that are not part of Kubernetes itself. */
const OTHERS = { 'cert-manager.io/v1': '@kubernetes-models/cert-manager/cert-manager.io/v1' };

/** A patch leaves out most fields, but has no others. */
const PART = `type Part<T> = T extends readonly (infer One)[]
  ? Part<One>[]
  : T extends object ? { [Name in keyof T]?: Part<T[Name]> } : T;
`;

export function checkKubernetes(directory) {
  const { images } = parse(readFileSync(join(FROM, 'kustomization.yaml'), 'utf8'));
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  assert.equal(images[0].newTag, version, 'kustomization.yaml names the image of this release');
  const folder = join(directory, 'kubernetes');
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
  run('npm', ['install', '--no-audit', '--no-fund', ...PACKAGES], { cwd: folder });
  const objects = [FROM, EMBEDDED].flatMap(objectsOf);
  writeFileSync(join(folder, 'objects.ts'), PART + objects.map(declaration).join('\n'));
  const tsc = resolve('node_modules/typescript/bin/tsc');
  const options = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--types', ''];
  run(process.execPath, [tsc, ...options, 'objects.ts'], { cwd: folder });
  console.log(`${objects.length} objects of Kubernetes have the right fields`);
  render(folder);
}

/** The objects of a kustomization and its components. Patches are parts of objects. */
function objectsOf(folder) {
  const { resources = [], patches = [] } = parse(
    readFileSync(join(folder, 'kustomization.yaml'), 'utf8'),
  );
  const read = (path, isPatch) =>
    parseAllDocuments(readFileSync(join(folder, path), 'utf8')).map((document) => {
      if (document.errors.length > 0) throw document.errors[0];
      return { path: join(folder, path), isPatch, object: document.toJS() };
    });
  const components = readdirSync(folder, { withFileTypes: true }).filter((one) =>
    one.isDirectory(),
  );
  return [
    ...resources.flatMap((path) => read(path, false)),
    ...patches.flatMap(({ path }) => read(path, true)),
    ...components.flatMap(({ name }) => objectsOf(join(folder, name))),
  ];
}

function declaration({ path, isPatch, object }, i) {
  const { apiVersion, kind } = object;
  const module = OTHERS[apiVersion] ?? `kubernetes-models/${apiVersion}`;
  const type = isPatch ? `Part<I${i}>` : `I${i}`;
  return `// ${path}
import type { I${kind} as I${i} } from '${module}/${kind}';
export const object${i}: ${type} = ${JSON.stringify(object, withoutDirectives, 2)};`;
}

/** `$patch` instructs kustomize, and is no field. */
const withoutDirectives = (name, value) => (name === '$patch' ? undefined : value);

const kustomize = (folder) => execFileSync('kubectl', ['kustomize', folder], { encoding: 'utf8' });

/** Puts the objects together as `kubectl apply -k` does, with all components. */
function render(folder) {
  if (spawnSync('kubectl', ['version', '--client']).status !== 0) {
    console.log('kubectl is missing: the kustomization is not put together');
    return;
  }
  const copy = join(folder, 'all');
  cpSync(FROM, copy, { recursive: true });
  const path = join(copy, 'kustomization.yaml');
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll(/^( +)# - /gm, '$1- '));
  for (const one of [FROM, EMBEDDED]) assert.match(kustomize(one), /HOLDFAST_SECRET/);
  assert.doesNotMatch(kustomize(copy), /HOLDFAST_SECRET/, 'certificates replace the secret');
  console.log('kubectl puts the kustomization together, with and without its components');
}
