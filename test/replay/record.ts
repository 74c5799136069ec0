/** `npm run record:log -- LEVEL`: see `USAGE` and README.md beside this file. */
import { existsSync } from 'node:fs';
import { FIRST_LEVEL, NEWEST_LEVEL, releaseOf, supports } from '../../src/base/index.ts';
import { RELEASES } from '../upgrade/releases.ts';
import { loadBuild, THIS_BUILD, type Build } from './builds.ts';
import { describeDifference, expectedOf, firstDifference, isSame } from './differences.ts';
import { pathOfLog, writeLog, type Part, type Section } from './log-file.ts';
import { Recorder, type Scenario } from './recorder.ts';
import { replay } from './replica.ts';
import { SCENARIOS } from './scenarios/index.ts';

const USAGE = `usage: npm run record:log -- [--jobs] LEVEL [BUILD [LATER_BUILD...]]

Records the log of a level from ${FIRST_LEVEL} to ${NEWEST_LEVEL}, or with --jobs its log of jobs.
A build is the directory of a built checkout or of an unpacked package. BUILD, this checkout by
default, must be of the release that brings the level. Each LATER_BUILD replays the log, and its
differences are printed and recorded.`;

async function record(build: Build, level: number, scenario: Scenario): Promise<Section> {
  const { name, subject = 'registry', rises = false } = scenario;
  const log = new Recorder({ build, level, subject });
  if (!rises && level !== FIRST_LEVEL) log.raise(level);
  await scenario.write(log);
  log.checkpoint();
  const outcomes = await replay(
    build,
    level,
    { name, subject, entries: log.entries },
    'continuous',
  );
  const entries = log.entries.map((entry, i) => ({ ...entry, ...outcomes[i] }));
  const section = { name, subject, entries };
  const difference = firstDifference(section, await replay(build, level, section, 'restoring'));
  if (difference !== undefined) {
    console.log(`${build.release} differs from itself after a restore: ${difference}`);
  }
  return section;
}

/** Returns the section with the outcomes in which a later build differs. */
async function compare(build: Build, level: number, section: Section): Promise<Section> {
  const outcomes = await replay(build, level, section, 'continuous');
  const entries = section.entries.map((entry, i) => {
    const outcome = outcomes[i]!;
    if (isSame(expectedOf(entry), outcome)) return entry;
    console.log(`${build.release} differs: ${describeDifference(section, i, outcome)}`);
    return {
      ...entry,
      changes: [...(entry.changes ?? []), { release: build.release, ...outcome }],
    };
  });
  return { ...section, entries };
}

/** Returns why the build may not record the level's log; undefined if it may. */
function objection(level: number, part: Part, build: Build): string | undefined {
  const release = releaseOf(level);
  if (release === undefined || (part === 'jobs' && !supports(level, 'jobs'))) return USAGE;
  if (existsSync(pathOfLog(level, part)) && RELEASES.some(({ version }) => version === release)) {
    return `level ${level} was released with ${release}, so its log is final: add a new level`;
  }
  if (build.release === release) return undefined;
  return `level ${level} is recorded with release ${release}, but this build is ${build.release}`;
}

async function main(part: Part, [named, ...directories]: readonly string[]): Promise<void> {
  const level = Number(named);
  const [build = THIS_BUILD, ...later] = await Promise.all(directories.map(loadBuild));
  const reason = objection(level, part, build);
  if (reason !== undefined) {
    console.error(reason);
    process.exitCode = 1;
    return;
  }
  const sections: Section[] = [];
  for (const scenario of SCENARIOS[part].filter(({ since }) => since <= level)) {
    let section = await record(build, level, scenario);
    for (const other of later) section = await compare(other, level, section);
    sections.push(section);
  }
  writeLog({ level, releases: [build, ...later].map(({ release }) => release), sections }, part);
  const count = sections.reduce((sum, { entries }) => sum + entries.length, 0);
  console.log(`${pathOfLog(level, part)}: ${count} entries in ${sections.length} sections`);
}

const words = process.argv.slice(2);
await (words[0] === '--jobs' ? main('jobs', words.slice(1)) : main('level', words));
