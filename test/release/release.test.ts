/**
 * The version is the same in all four places, levels are in order, and releases follow their rules.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import semver from 'semver';
import { faultsOf, nextVersion, speedFaults, type Tree } from '../../release/rules.ts';
import { VERSION_FILES, versionsIn, withVersion } from '../../release/version-files.ts';
import { LEVELS, RELEASE } from '../../src/base/index.ts';

/** A tree that may be released as 0.3.0. */
const TREE: Tree = {
  current: '0.2.0',
  listed: ['0.1.0', '0.2.0'],
  tagged: ['0.2.0'],
  levels: [
    { level: 1, release: '0.1.0', brings: [] },
    { level: 2, release: '0.2.0', brings: [] },
  ],
  changelog: '# Changelog\n\n## 0.3.0\n\n- Maps have an order.\n\n## 0.2.0\n\n- Levels.\n',
  changedFiles: [],
};
const THIRD = { level: 3, release: '0.3.0', brings: [] };

test('the package, the image in deploy and RELEASE name the same version', () => {
  for (const [location, version] of Object.entries(versionsIn())) {
    assert.equal(
      version,
      RELEASE,
      `${location}: \`npm run release -- VERSION --set-only\` sets all`,
    );
  }
});

test('levels are in order, and none belongs to a future release', () => {
  assert.deepEqual(
    LEVELS.map(({ level }) => level),
    LEVELS.map((_, at) => at + 1),
  );
  const releases = LEVELS.map(({ release }) => release);
  for (const release of releases) {
    assert.equal(semver.valid(release), release);
    assert.ok(semver.lte(release, RELEASE), `${release} is above ${RELEASE}`);
  }
  assert.deepEqual(releases, semver.sort([...releases]));
});

test('setting the version changes nothing else in the files that name it', () => {
  for (const path of VERSION_FILES) {
    const text = readFileSync(path, 'utf8');
    const changed = withVersion(path, text, '97.98.99');
    assert.equal(withVersion(path, changed, RELEASE), text, path);
    const lines = text.split('\n');
    const differing = changed.split('\n').filter((line, at) => line !== lines[at]);
    assert.equal(differing.length, path === 'package-lock.json' ? 2 : 1, path);
    assert.ok(differing.every((line) => line.includes('97.98.99')));
  }
});

test('the next version is named by its number, or counted from the last release', () => {
  assert.equal(nextVersion('0.3.0', TREE), '0.3.0');
  assert.equal(nextVersion('patch', TREE), '0.2.1');
  assert.equal(nextVersion('minor', TREE), '0.3.0');
  assert.equal(nextVersion('major', TREE), '1.0.0');
  const unreleased = { ...TREE, listed: ['0.1.0'], tagged: [] };
  assert.equal(
    nextVersion('minor', unreleased),
    '0.2.0',
    'what package.json says was not released',
  );
});

test('a version that cannot be the next one is rejected with the rule and the remedy', () => {
  const like = 'a version is three numbers, like 0.2.1 or 0.3.0; patch, minor and major work, too';
  for (const asked of ['', 'v0.3.0', '0.3', '0.3.0-rc.1', '0.3.0+7', 'next', '00.3.0', ' 0.3.0']) {
    assert.throws(() => nextVersion(asked, TREE), {
      message: `'${asked}' is not a version: ${like}`,
    });
  }
  for (const asked of ['0.2.0', '0.1.9']) {
    const message = `${asked} is not above 0.2.0, the last release: take 0.2.1 or 0.3.0`;
    assert.throws(() => nextVersion(asked, TREE), { message });
  }
});

test('a release needs a clean tree, a changelog, valid levels, and known releases', () => {
  assert.deepEqual(faultsOf('0.3.0', TREE), []);
  assert.deepEqual(faultsOf('0.3.0', { ...TREE, levels: [...TREE.levels, THIRD] }), []);
  const faultOf = (version: string, change: Partial<Tree>): string => {
    const faults = faultsOf(version, { ...TREE, ...change });
    assert.equal(faults.length, 1, faults.join('\n'));
    return faults[0]!;
  };
  assert.match(
    faultOf('0.3.0', { changedFiles: ['a', 'b', 'c', 'd'] }),
    /stash a, b, c and 1 more$/,
  );
  assert.match(faultOf('0.4.0', {}), /add "## 0\.4\.0" with what users gain and must know$/);
  for (const changelog of [
    '',
    '## 0.3.0\n',
    '## 0.3.0\n\n## 0.2.0\n\n- Levels.',
    '## 0.3.01\n\nx',
  ]) {
    assert.match(faultOf('0.3.0', { changelog }), /add "## 0\.3\.0"/);
  }
  assert.match(
    faultOf('0.3.0', { listed: ['0.1.0'] }),
    /add 0\.2\.0 to test\/upgrade\/releases\.ts/,
  );
  const below = faultOf('0.3.0', { current: '0.4.0' });
  assert.match(below, /^0\.3\.0 is below 0\.4\.0, .*: take 0\.4\.0 or a higher one$/);
  const early = { ...THIRD, release: '0.2.5' };
  assert.match(
    faultOf('0.3.0', { levels: [...TREE.levels, early] }),
    /change 0\.2\.5 to 0\.3\.0 in src\/base\/cluster-levels\.ts for level 3$/,
  );
  const patch = { levels: [{ ...THIRD, release: '0.2.1' }], changelog: '## 0.2.1\n\n- Mended.' };
  assert.match(faultOf('0.2.1', patch), /^a patch brings no level, .*: release 0\.3\.0$/);
});

test('a row more than 5% behind stops a release, unless its changelog names that row', () => {
  const rows = [
    { row: 'put, 1 in flight', speed: 0.95 },
    { row: 'put, 100 in flight', speed: 0.94 },
  ];
  const naming = (version: string, row: string): string =>
    TREE.changelog.replace(`## ${version}\n`, `$&\n- \`${row}\` is slower.\n`);
  assert.deepEqual(speedFaults('0.3.0', naming('0.3.0', 'put, 100 in flight'), rows), []);
  for (const changelog of [
    TREE.changelog,
    naming('0.2.0', 'put, 100 in flight'),
    naming('0.3.0', 'put, 1 in flight'),
  ]) {
    const faults = speedFaults('0.3.0', changelog, rows);
    assert.equal(faults.length, 1);
    assert.match(faults[0]!, /^put, 100 in flight has 0\.940 .* name `put, 100 in flight` under/);
  }
  assert.match(speedFaults('0.3.0', TREE.changelog, [])[0]!, /has compared no row/);
});
