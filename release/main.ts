/** `npm run release -- VERSION`: see `--help` and docs/releasing.md. */
import { existsSync, readFileSync } from 'node:fs';
import { Command } from 'commander';
import { LEVELS } from '../src/base/index.ts';
import { EXIT, ExitError } from '../src/cli/exit.ts';
import { runProgram } from '../src/cli/run-program.ts';
import { RELEASES } from '../test/upgrade/releases.ts';
import { endOnSignals, outputOf } from './commands.ts';
import { faultsOf, nextVersion, type Tree } from './rules.ts';
import { leftForPeople, LONG_CHECKS, stepsOf, type Step } from './steps.ts';
import { setVersion, VERSION_FILES, versionsIn } from './version-files.ts';

const FILES = VERSION_FILES.join(', ');

interface Options {
  readonly dryRun?: boolean;
  readonly leaveChecks?: boolean;
  readonly setOnly?: boolean;
}

function createProgram(): Command {
  return new Command('release')
    .description('Checks and packs the next release. It never commits, tags, pushes or publishes.')
    .argument('<version>', 'like 0.3.0; or patch, minor or major, from the last release')
    .option('--dry-run', 'print the steps, and change nothing')
    .option('--leave-checks', `leave the long checks to CI: ${LONG_CHECKS.join(', ')}`)
    .option('--set-only', 'only set the version, as a change that adds a level needs it')
    .addHelpText(
      'after',
      `
Examples:
  npm run release -- minor --dry-run
  npm run release -- 0.3.0`,
    )
    .action(act);
}

function git(...words: readonly string[]): string[] {
  return outputOf(['git', ...words]).split('\n');
}

function readTree(): Tree {
  return {
    current: versionsIn()['package.json']!,
    listed: RELEASES.map(({ version }) => version),
    tagged: git('tag').flatMap((tag) => /^v(\d+\.\d+\.\d+)$/.exec(tag)?.[1] ?? []),
    levels: LEVELS,
    changelog: existsSync('CHANGELOG.md') ? readFileSync('CHANGELOG.md', 'utf8') : '',
    changedFiles: git('status', '--porcelain').flatMap((line) => line.slice(3) || []),
  };
}

async function act(asked: string, options: Options): Promise<void> {
  const tree = readTree();
  const version = nextVersion(asked, tree);
  if (options.setOnly === true) {
    setVersion(version);
    console.log(`The version is ${version} in ${FILES}.`);
    return;
  }
  const leavesChecks = options.leaveChecks === true;
  const steps = stepsOf(version, leavesChecks);
  const rest = leftForPeople(version, leavesChecks).map((text, at) => `  ${at + 1}. ${text}`);
  // npm takes the flag for itself when it comes before `--`.
  const isDry = options.dryRun === true || process.env['npm_config_dry_run'] === 'true';
  if (isDry) {
    const titles = [`set the version in ${FILES}`, ...steps.map(({ title }) => title)];
    console.log(`To release ${version}, this command would:\n  ${titles.join('\n  ')}`);
    console.log(`\nIt leaves to people:\n${rest.join('\n')}`);
  }
  const faults = faultsOf(version, tree);
  for (const fault of faults) console.error(`release: ${fault}`);
  if (faults.length > 0) throw new ExitError(EXIT.rejected);
  if (isDry) return;
  await release(version, steps);
  console.log(`\n${version} is checked and packed. What is left for people:\n${rest.join('\n')}`);
}

/**
 * Runs the steps. If one fails, it restores the old version, so the tree is clean for the next try.
 */
async function release(version: string, steps: readonly Step[]): Promise<void> {
  endOnSignals();
  const undo = setVersion(version);
  try {
    for (const [at, step] of steps.entries()) {
      console.log(`\nrelease ${version}, step ${at + 1} of ${steps.length}: ${step.title}`);
      await step.run();
    }
  } catch (error) {
    undo();
    throw error;
  }
}

process.exitCode = await runProgram(createProgram());
