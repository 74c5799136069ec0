/**
 * The commands lock and unlock. `lock NAME -- command` runs a command while the lock is certainly
 * held.
 */
import type { Command } from 'commander';
import type { Lock, LockOptions, Registry } from '../../client/index.ts';
import { durationOption, numberOption, withClient, type HoldfastCommand } from '../context.ts';
import { usageError } from '../exit.ts';
import { type Format, printResult, printRows } from '../output.ts';
import { CONFLICT_OPTION, conflictCode, waitOptions } from '../locks/lock-conflict.ts';
import { runUnderLock, withGuard, interruptibly } from '../locks/under-lock.ts';

interface LockFlags {
  readonly try?: boolean;
  readonly wait?: string;
  readonly ttl: string;
  readonly shared?: boolean;
  readonly permits?: string;
  readonly limit?: string;
  readonly delay?: string;
  readonly metadata?: string;
  readonly conflictExitCode?: string;
}

type AcquireOptions = Pick<LockOptions, 'mode' | 'permits' | 'limit' | 'lockDelay' | 'metadata'>;

function acquireOptions({ shared, permits, limit, delay, metadata }: LockFlags): AcquireOptions {
  if (permits !== undefined && limit === undefined) {
    throw usageError('--permits needs --limit: the total number of permits');
  }
  if (shared === true && limit !== undefined) {
    throw usageError('--shared and --limit exclude each other: a shared lock is not a semaphore');
  }
  return {
    ...(shared === true ? { mode: 'shared' } : {}),
    ...(limit === undefined ? {} : { limit: numberOption('--limit', limit) }),
    ...(permits === undefined ? {} : { permits: numberOption('--permits', permits) }),
    ...(delay === undefined ? {} : { lockDelay: durationOption('--delay', delay) }),
    ...(metadata === undefined ? {} : { metadata }),
  };
}

const COMMAND_HELP = `\
A command gets HOLDFAST_LOCK_NAME, HOLDFAST_LOCK_SESSION and HOLDFAST_LOCK_TOKEN in its environment.
It can use the terminal; Ctrl-Z suspends it and \`fg\` resumes it. It is killed before another
session can acquire the lock, even if \`holdfast\` itself was killed, or suspended for longer than
--ttl. Processes that it leaves running are killed when it exits, except daemons with a POSIX
session of their own. A child under setsid counts as one if Ctrl-C, a hang-up or a crash ends its
parent. On a terminal, a process is missed if its parent has exited and its environment lacks
HOLDFAST_LOCK_MARKS. Work under sudo, ssh or docker is out of reach. Nothing is killed on a frozen
host, or if the watchdog process is killed along with \`holdfast\`. So pass the fencing token to the
resource that the lock guards. Each holder gets a higher token than the previous one: a resource is
safe if it rejects a token lower than the highest it has seen.

SIGUSR1 and SIGUSR2 are passed on to the command's own process, and ignored until it starts.`;

function addLock(program: HoldfastCommand): void {
  program
    .command('lock <name> [command...]')
    .description('acquire a lock; with "-- command", hold it while the command runs')
    .option('--try', 'fail immediately if another session holds the lock')
    .option('--wait <duration>', 'wait at most this long; by default there is no limit')
    .option(...CONFLICT_OPTION)
    .option('--ttl <duration>', 'how long the lock stays held after its holder dies', '10s')
    .option('--shared', 'share the lock with other readers; writers wait')
    .option('--limit <number>', 'use the name as a semaphore with this many permits')
    .option('--permits <number>', 'permits to acquire, with --limit; the default is 1')
    .option('--delay <duration>', 'keep the lock unavailable for this long if its session expires')
    .option('--metadata <text>', 'shown by `holdfast locks`')
    .notes(`
Without a command, \`holdfast lock\` opens a session for the lock, prints the session and the token
for \`holdfast unlock\`, and exits. The lock stays held until it is unlocked or --ttl has passed.

Everything after the name, from the first word that is not an option, is the command. Its exit code
is returned, or 127 if there is no such program, and 126 if it cannot be run.

${COMMAND_HELP}`)
    .examples(
      'holdfast lock jobs/nightly --wait 5s -- ./backup.sh',
      'holdfast lock jobs/nightly --try -E 75 -- ./backup.sh   # 75: the lock is already held',
      'holdfast lock reports --shared -- ./read-reports.sh',
      'holdfast lock licences --limit 3 -- ./render.sh',
      'eval "$(holdfast lock jobs/nightly --ttl 1m)"   # sets $session and $token',
      'holdfast unlock jobs/nightly --session "$session" --token "$token"',
    )
    .action(async (name: string, words: string[], flags: LockFlags, command: Command) => {
      const ttl = durationOption('--ttl', flags.ttl);
      const wait = waitOptions(command);
      const how = acquireOptions(flags);
      const notFree = conflictCode(flags.conflictExitCode);
      const [file, ...args] = words;
      await withClient(command, ({ client, format }) =>
        interruptibly('the lock was taken', notFree, async (waiting) => {
          const options = { ...wait, ...how, signal: waiting.signal };
          if (file === undefined) {
            printLock(format, await lockAndLeave(client.registry, name, ttl, options), ttl);
            return;
          }
          const own = { ttl, label: `lock ${name}`, signal: waiting.signal };
          await withGuard(client.registry, own, (session, guard) => {
            return client.registry.withLock(name, { session, ...options }, (held) => {
              const running = runUnderLock(held, guard, file, args);
              waiting.end();
              return running;
            });
          });
        }),
      );
    });
}

type WaitOptions = Pick<LockOptions, 'try' | 'wait' | 'timeout' | 'signal'> & AcquireOptions;

/**
 * Takes the lock with a new session, and leaves it held when this process exits. The session
 * expires `ttlMs` after the lock was acquired.
 */
async function lockAndLeave(
  registry: Registry,
  name: string,
  ttlMs: number,
  options: WaitOptions,
): Promise<Lock> {
  const session = await registry.openSession({ ttl: `${ttlMs}ms`, label: 'cli', keepAlive: false });
  // Ignore a failed renewal: if the session is lost, the pending `lock` call throws.
  const renew = (): void => void session.keepAlive().catch(() => undefined);
  using _ = setInterval(renew, session.ttlMs / 3);
  try {
    const lock = await session.lock(name, options);
    await session.keepAlive();
    return lock;
  } catch (error) {
    await session.close().catch(() => undefined);
    throw error;
  }
}

function printLock(format: Format, lock: Lock, ttlMs: number): void {
  const { name, session, token } = lock;
  const json = { name, session, token, ttlMs };
  const lines = [[`session=${session} token=${token}`]];
  printRows(format, json, ['name', 'session', 'token', 'ttl ms'], [Object.values(json)], lines);
}

function addUnlock(program: HoldfastCommand): void {
  program
    .command('unlock <name>')
    .description('release a lock that `holdfast lock` acquired')
    .requiredOption('--session <id>', 'the session that `lock` printed')
    .requiredOption('--token <token>', 'the fencing token that `lock` printed')
    .examples('holdfast unlock jobs/nightly --session 7 --token 4')
    .action(async (name: string, flags: { session: string; token: string }, command: Command) => {
      const lock = {
        session: numberOption('--session', flags.session),
        token: numberOption('--token', flags.token),
      };
      await withClient(command, async ({ client, format }) => {
        await client.registry.unlock(name, lock);
        printResult(format, { name, ...lock, unlocked: true }, 'OK');
      });
    });
}

export function addLockCommands(program: HoldfastCommand): void {
  addLock(program);
  addUnlock(program);
}
