/**
 * The command elect: campaigns and leads until stopped or while a command runs, or observes the
 * leaders.
 */
import type { Command } from 'commander';
import { once } from 'node:events';
import type { ElectionEvent, ElectionLeader, Leadership, Registry } from '../../client/index.ts';
import { durationOption, withClient, type HoldfastCommand } from '../context.ts';
import { EXIT, errorLine, ExitError, usageError } from '../exit.ts';
import { printJson, printLine, valueForPeople, type Format, printResult } from '../output.ts';
import { CONFLICT_OPTION, conflictCode, waitOptions } from '../locks/lock-conflict.ts';
import { runUnderLock, withGuard, interruptibly } from '../locks/under-lock.ts';
import { printEvents } from '../streams/print-events.ts';

interface ElectFlags {
  readonly observe?: boolean;
  readonly try?: boolean;
  readonly wait?: string;
  readonly ttl: string;
  readonly conflictExitCode?: string;
}

function leaderJson({ session, token, value, revision }: ElectionLeader): object {
  return { value: valueForPeople(value), session, token, revision };
}

function printEvent(format: Format, event: ElectionEvent): void {
  if (event.type === 'vacant') {
    const { type, revision } = event;
    printResult(format, { type, revision }, `vacant\trevision=${revision}`);
    return;
  }
  const { type, leader } = event;
  if (format === 'json') printJson({ type, ...leaderJson(leader) });
  else printLine(`${type}\t${valueForPeople(leader.value)}\ttoken=${leader.token}`);
}

function printElected(format: Format, { name, session, token }: Leadership): void {
  printResult(
    format,
    { name, session, token },
    `leading ${name} session=${session} token=${token}`,
  );
}

/** Leads until asked to stop; losing the leadership is an error. */
async function lead(leadership: Leadership, stopping: AbortSignal): Promise<void> {
  const ended = AbortSignal.any([leadership.signal, stopping]);
  if (!ended.aborted) await once(ended, 'abort');
  if (!leadership.signal.aborted) return;
  const reason: unknown = leadership.signal.reason;
  const why = reason instanceof Error ? errorLine(reason) : 'it could not be renewed';
  const remedy = 'Run `holdfast elect` again to rejoin the election';
  throw new ExitError(EXIT.unknown, `the leadership is lost: ${why}. ${remedy}`);
}

async function elect(
  registry: Registry,
  [name, value, file, ...args]: readonly [string, string, ...string[]],
  command: Command,
  format: Format,
): Promise<void> {
  const flags = command.opts<ElectFlags>();
  const waiting = waitOptions(command);
  const ttl = durationOption('--ttl', flags.ttl);
  const notFree = conflictCode(flags.conflictExitCode);
  await interruptibly('it was elected', notFree, async (stopping) => {
    const { signal } = stopping;
    const election = registry.election(name);
    if (file === undefined) {
      await using leadership = await election.campaign(value, {
        ...waiting,
        ttl: `${ttl}ms`,
        signal,
      });
      printElected(format, leadership);
      await lead(leadership, signal);
      return;
    }
    const own = { ttl, label: `election ${name}`, signal };
    await withGuard(registry, own, async (session, guard) => {
      await using leadership = await election.campaign(value, { ...waiting, session, signal });
      signal.throwIfAborted();
      const running = runUnderLock(leadership, guard, file, args);
      stopping.end();
      return await running;
    });
  });
}

export function addElectCommand(program: HoldfastCommand): void {
  program
    .command('elect <name> [value] [command...]')
    .description('campaign to become the leader of a named election, or --observe its leaders')
    .option('--observe', 'print each new leader and proclaimed value, and when there is no leader')
    .option('--try', 'fail immediately if another candidate is the leader')
    .option('--wait <duration>', 'wait at most this long; by default there is no limit')
    .option(...CONFLICT_OPTION)
    .option('--ttl <duration>', 'how long the leadership lasts after the leader dies', '10s')
    .notes(`
Waits to be elected, proclaims VALUE, and leads until stopped; with "-- command", until the command
ends. The command gets HOLDFAST_LOCK_NAME, HOLDFAST_LOCK_SESSION and HOLDFAST_LOCK_TOKEN in its
environment, and is killed before another candidate can lead, within the limits of "holdfast lock".

Examples:
  holdfast elect jobs/leader 10.0.0.7:8080 -- ./serve.sh
  holdfast elect jobs/leader --observe`)
    .action(
      async (
        name: string,
        value: string | undefined,
        words: string[],
        flags: ElectFlags,
        command: Command,
      ) => {
        await withClient(command, async ({ client: { registry }, format }) => {
          if (flags.observe === true) {
            if (value !== undefined) throw usageError('elect takes a value or --observe, not both');
            await printEvents(
              (signal) => registry.election(name).observe({ signal }),
              (event) => printEvent(format, event),
            );
          } else {
            if (value === undefined)
              throw usageError('elect needs a value to proclaim, or --observe');
            await elect(registry, [name, value, ...words], command, format);
          }
        });
      },
    );
}
