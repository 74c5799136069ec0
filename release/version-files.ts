/** The files that name the version of this release. */
import { readFileSync, writeFileSync } from 'node:fs';

/** Patterns that locate the version in the files that are not JSON. */
const PATTERNS: Readonly<Record<string, RegExp>> = {
  'src/base/cluster-levels.ts': /(?<=^export const RELEASE = ')[^']*/m,
  'deploy/kubernetes/kustomization.yaml': /(?<=^ +newTag: )\S+/m,
};
export const VERSION_FILES: readonly string[] = [
  'package.json',
  'package-lock.json',
  ...Object.keys(PATTERNS),
];

interface Manifest {
  version: string;
  /** A lock file has the package itself under ''. */
  readonly packages?: Readonly<Record<string, { version: string }>>;
}

/** Every place that names the version, with the version it names. */
export function versionsIn(): Record<string, string | undefined> {
  const [manifest, lock] = ['package.json', 'package-lock.json'].map(
    (path) => JSON.parse(readText(path)) as Manifest,
  );
  return {
    'package.json': manifest!.version,
    'package-lock.json': lock!.version,
    'the package in package-lock.json': lock!.packages?.['']?.version,
    ...Object.fromEntries(
      Object.entries(PATTERNS).map(([path, pattern]) => [path, pattern.exec(readText(path))?.[0]]),
    ),
  };
}

/** Writes the version to all files, and returns a function that undoes it. */
export function setVersion(version: string): () => void {
  const before = VERSION_FILES.map((path) => [path, readText(path)] as const);
  for (const [path, text] of before) writeFileSync(path, withVersion(path, text, version));
  return () => {
    for (const [path, text] of before) writeFileSync(path, text);
  };
}

/** The file's text with the new version; everything else stays. */
export function withVersion(path: string, text: string, version: string): string {
  const pattern = PATTERNS[path];
  if (pattern !== undefined) return text.replace(pattern, version);
  const manifest = JSON.parse(text) as Manifest;
  manifest.version = version;
  const root = manifest.packages?.[''];
  if (root !== undefined) root.version = version;
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

function readText(path: string): string {
  return readFileSync(path, 'utf8');
}
