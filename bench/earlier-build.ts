/** The earlier build that `--compare` names: a release, or any commit for a bisection. */
import { execFileSync } from 'node:child_process';
import { usageError } from '../src/cli/exit.ts';
import { buildOf, cliOf, clientEntryOf, entryOf, isInHistory } from '../test/upgrade/builds.ts';
import { RELEASES, type Release } from '../test/upgrade/releases.ts';

export interface EarlierBuild {
  /** The version of a release, or the start of a commit's hash. */
  readonly version: string;
  /** Its command `holdfast`. */
  readonly cli: string;
  /** Its module `holdfast`. */
  readonly library: string;
  /** Its module `holdfast/client`. */
  readonly client: string;
}

const SHORT_HASH = 8;

/** Builds it from the history as for packing, or takes it from `dist/releases`. */
export function earlierBuild(name: string): EarlierBuild {
  const release =
    name === 'release'
      ? RELEASES.at(-1)!
      : (RELEASES.find(({ version }) => version === name) ?? commitNamed(name));
  if (!isInHistory(release)) {
    throw usageError(`--compare ${name}: this clone lacks it; run \`git fetch --unshallow\``);
  }
  const build = buildOf(release, 'bundled');
  return {
    version: release.version,
    cli: cliOf(build),
    library: entryOf(build),
    client: clientEntryOf(build),
  };
}

function commitNamed(name: string): Release {
  try {
    const words = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${name}^{commit}`];
    const commit = execFileSync('git', words, { encoding: 'utf8', stdio: 'pipe' }).trim();
    return { version: commit.slice(0, SHORT_HASH), commit };
  } catch {
    const versions = RELEASES.map(({ version }) => version).join(', ');
    const choices = `etcd, redis, bullmq, release, ${versions} or a commit`;
    throw usageError(`--compare ${name}: choose ${choices}`);
  }
}
