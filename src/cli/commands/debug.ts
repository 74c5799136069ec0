/** The command debug: collects a cluster's diagnostics into one archive. */
import { constants, existsSync } from 'node:fs';
import { access, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { messageOf } from '../../base/index.ts';
import { reachedStatuses, checkNoneMissing } from '../status/cluster-status.ts';
import { loginTarget, durationOption, type HoldfastCommand } from '../context.ts';
import { type ExitError, rejected, usageError } from '../exit.ts';
import { writeOut, printResult } from '../output.ts';
import { expectBytesOnStdout, isStandard } from '../streams/standard-streams.ts';

interface DebugFlags {
  readonly output?: string;
  readonly duration: string;
}

export function addDebugCommand(program: HoldfastCommand): void {
  program
    .command('debug')
    .description('collect diagnostics: the status, metrics, log and profile of each node')
    .option(
      '-o, --output <file>',
      'the .tar.gz to write; "-" for stdout (default: a name with the current time)',
    )
    .option(
      '--duration <duration>',
      'how long to observe the nodes, and then again to profile them; at most 60s',
      '5s',
    )
    .notes(`
The file has a folder for each member, and a README.txt that explains it. Review the file before you
share it: it has no values, certificates or tokens, but log lines may name keys, locks, clients and
hosts. A node that does not respond is reported, and the others are still queried. The exit code is
then 4.`)
    .examples(
      'holdfast debug',
      'holdfast debug --duration 30s --output slow-writes.tar.gz',
      'kubectl -n holdfast exec holdfast-0 -- holdfast debug -o - > debug.tar.gz',
    )
    .action(async ({ output, duration }: DebugFlags, command: Command) => {
      const { format, target } = await loginTarget(command);
      const time = Date.now();
      const folder = `holdfast-debug-${new Date(time).toISOString().replaceAll(/[-:]|\.\d+/g, '')}`;
      const file = output ?? `${folder}.tar.gz`;
      const toStdout = isStandard('stdout', file);
      if (toStdout) expectBytesOnStdout('an archive');
      else await expectWritable(file);
      const durationMs = durationOption('--duration', duration);
      const { MAX_DIAGNOSTIC_MS } = await import('../../protocol/limits.ts');
      if (durationMs > MAX_DIAGNOSTIC_MS) {
        throw usageError(
          `--duration takes at most ${MAX_DIAGNOSTIC_MS / 1000} s, not '${duration}'`,
        );
      }
      const statuses = await reachedStatuses(target);
      const { collectBundle } = await import('../debug/bundle.ts');
      const { packed } = await import('../debug/archive.ts');
      const { nodes, files } = await collectBundle(target, statuses, durationMs);
      const archive = await packed(folder, files, time);
      if (toStdout) await writeOut(archive);
      else await save(file, archive);
      const line = `${file}: ${countText(nodes)} nodes, ${archive.length} bytes`;
      if (!toStdout) printResult(format, { file, bytes: archive.length, nodes }, line);
      const incomplete = nodes.filter(({ problem }) => problem !== '');
      checkNoneMissing(
        incomplete.map(
          ({ id, endpoint, problem }) =>
            `${id || endpoint}: ${problem} (the archive was written, but is incomplete)`,
        ),
      );
    });
}

function countText(nodes: readonly { readonly problem: string }[]): string {
  const whole = nodes.filter(({ problem }) => problem === '').length;
  return whole === nodes.length ? `${whole}` : `${whole} of ${nodes.length}`;
}

/** Fails early, so that the user does not wait for an archive that cannot be written. */
async function expectWritable(file: string): Promise<void> {
  if (existsSync(file)) throw cannotWrite(file, 'it exists already: choose another name');
  try {
    await access(dirname(file), constants.W_OK);
  } catch (error) {
    throw cannotWrite(file, messageOf(error));
  }
}

/**
 * Writes the archive to a new file. Only its owner may read the file, since the logs may contain
 * key and host names.
 */
async function save(file: string, archive: Uint8Array): Promise<void> {
  try {
    await writeFile(file, archive, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    throw cannotWrite(file, messageOf(error));
  }
}

function cannotWrite(file: string, reason: string): ExitError {
  return rejected('failed', `cannot write '${file}': ${reason}`);
}
