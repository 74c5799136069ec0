/** The rules for a release. Each error names its rule and what to do. */
import semver, { type ReleaseType } from 'semver';
import type { Level } from '../src/base/index.ts';
import { usageError } from '../src/cli/exit.ts';

interface Releases {
  /** The releases of `test/upgrade/releases.ts`. */
  readonly listed: readonly string[];
  /** The releases that have a tag. */
  readonly tagged: readonly string[];
}

/** What the rules check. */
export interface Tree extends Releases {
  /** The version in package.json. */
  readonly current: string;
  readonly levels: readonly Level[];
  readonly changelog: string;
  /** Files that differ from the last commit. */
  readonly changedFiles: readonly string[];
}

/** A row of the benchmark, with its speed as a multiple of the last release's. */
export interface RowSpeed {
  readonly row: string;
  readonly speed: number;
}

const MIN_SPEED = 0.95;
const STEPS: readonly ReleaseType[] = ['patch', 'minor', 'major'];
const MAX_FILES_SHOWN = 3;

/** The highest version that was released. */
function lastRelease({ listed, tagged }: Releases): string {
  return semver.rsort([...listed, ...tagged])[0] ?? '0.0.0';
}

/**
 * The version that `asked` names, by its number or as a step from the last release.
 * @throws ExitError when it cannot be the next version
 */
export function nextVersion(asked: string, tree: Releases): string {
  const last = lastRelease(tree);
  const step = STEPS.find((one) => one === asked);
  const version = step === undefined ? asked : semver.inc(last, step)!;
  const examples = `${semver.inc(last, 'patch')} or ${semver.inc(last, 'minor')}`;
  if (semver.valid(version) !== version || semver.prerelease(version) !== null) {
    const rule = `a version is three numbers, like ${examples}`;
    throw usageError(`'${asked}' is not a version: ${rule}; patch, minor and major work, too`);
  }
  if (!semver.gt(version, last)) {
    throw usageError(`${version} is not above ${last}, the last release: take ${examples}`);
  }
  return version;
}

/** Lists, one per line, the reasons against releasing the tree as `version`. */
export function faultsOf(version: string, tree: Tree): string[] {
  return [
    ...versionFaults(version, tree),
    ...changeFaults(tree),
    ...changelogFaults(version, tree),
    ...listFaults(tree),
    ...levelFaults(version, tree),
  ];
}

function versionFaults(version: string, { current }: Tree): string[] {
  if (semver.gte(version, current)) return [];
  return [
    `${version} is below ${current}, which package.json names: take ${current} or a higher one`,
  ];
}

function changeFaults({ changedFiles }: Tree): string[] {
  if (changedFiles.length === 0) return [];
  const more = changedFiles.length - MAX_FILES_SHOWN;
  const shown = changedFiles.slice(0, MAX_FILES_SHOWN).join(', ');
  const names = more > 0 ? `${shown} and ${more} more` : shown;
  return [`a release is made from a clean work tree: commit or stash ${names}`];
}

function sectionOf(version: string, changelog: string): string | undefined {
  const [, ...sections] = changelog.split(/^## /m);
  return sections.find((text) => text.split(/\s/, 1)[0] === version);
}

/** Lists the rows that are too far behind the last release, unless the changelog names them. */
export function speedFaults(
  version: string,
  changelog: string,
  rows: readonly RowSpeed[],
): string[] {
  if (rows.length === 0) return ['the benchmark has compared no row with the last release'];
  const section = sectionOf(version, changelog) ?? '';
  return rows
    .filter(({ row, speed }) => speed < MIN_SPEED && !section.includes(`\`${row}\``))
    .map(({ row, speed }) => {
      const fact = `${row} has ${speed.toFixed(3)} of the last release's speed, below ${MIN_SPEED}`;
      const remedy = `win it back, or name \`${row}\` under "## ${version}" in CHANGELOG.md`;
      return `${fact}: ${remedy}. If the machine was busy, try again`;
    });
}

function changelogFaults(version: string, { changelog }: Tree): string[] {
  const section = sectionOf(version, changelog);
  if (section !== undefined && section.trim() !== section.split('\n', 1)[0]) return [];
  const remedy = `add "## ${version}" with what users gain and must know`;
  return [`CHANGELOG.md has to tell of each release: ${remedy}`];
}

function listFaults({ listed, tagged }: Tree): string[] {
  return tagged
    .filter((version) => !listed.includes(version))
    .map((version) => {
      const remedy = `add ${version} to test/upgrade/releases.ts`;
      return `the replays need every release: ${remedy}, as test/upgrade/README.md says`;
    });
}

/** Logs name the release that introduced a level, so a new level has to name the next release. */
function levelFaults(version: string, tree: Tree): string[] {
  const last = lastRelease(tree);
  const added = tree.levels.filter(({ release }) => semver.gt(release, last));
  const faults = added
    .filter(({ release }) => release !== version)
    .map(({ level, release }) => {
      const remedy = `change ${release} to ${version} in src/base/cluster-levels.ts`;
      return `a level names the release that brings it: ${remedy} for level ${level}`;
    });
  if (added.length > 0 && semver.diff(last, version) === 'patch') {
    const minor = semver.inc(last, 'minor');
    faults.push(`a patch brings no level, and level ${added[0]!.level} is new: release ${minor}`);
  }
  return faults;
}
