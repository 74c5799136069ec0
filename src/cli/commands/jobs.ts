/** The command jobs: shows queues and schedules, and lists, retries, discards and adds runs. */
import { Option, type Command } from 'commander';
import type { JobDetails, Jobs, ListJobsOptions, QueueDetails } from '../../client/api/jobs.ts';
import { withClient, type ClientContext } from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import { examples } from '../help.ts';
import { itemsOf, jsonText } from '../machine-context.ts';
import { printJson, printResult, printText, table, type Row } from '../output.ts';
import { dateText } from '../point-in-time.ts';
import { layoutOf, printList } from '../print-list.ts';
import { isoText, limitOf, listCommand, type ListFlags } from './machine-lists.ts';

/** The most jobs that are retried or discarded at a time. */
const BATCH = 100;
const COLUMNS = ['name', 'rule', 'next', 'last success', 'waiting', 'running', 'dead', 'workers'];

function rowOf(queue: QueueDetails): Row {
  const { name, schedule, lastSuccess, waiting, running, dead, workers } = queue;
  const rule = schedule && `${schedule.cron} ${schedule.timeZone}`;
  const dates = [workers > 0 ? schedule?.next : undefined, lastSuccess];
  const texts = dates.map((ms) => ms && dateText(new Date(ms)));
  const idle = schedule === undefined ? 'no worker' : 'dormant';
  const note = queue.isWithheld ? 'withheld' : workers === 0 ? idle : '';
  return [name, rule, ...texts, waiting, running, dead, workers, note];
}

const JOBS = layoutOf<JobDetails>(
  ['id', 'state', 'due', 'attempts', 'worker', 'key', 'data', 'error'],
  ({ id, state, due, attempt, worker, key, data, error }) => {
    return [id, state, isoText(due), attempt, worker, key, jsonText(data), error];
  },
);

function jobsOf(jobs: Jobs, filter: ListJobsOptions, limit?: number): AsyncIterable<JobDetails> {
  return itemsOf(async (page) => {
    const items = await jobs.list({ ...filter, ...page });
    const next = items.length === page.limit ? items.at(-1)?.cursor : undefined;
    return next === undefined ? { items } : { items, next };
  }, limit);
}

function addList(jobs: Command): void {
  listCommand(jobs, 'list [queue]', 'list unfinished jobs and dead letters')
    .addOption(
      new Option('--state <state>', 'list only these').choices(['waiting', 'running', 'dead']),
    )
    .addHelpText(
      'after',
      `
DUE is when a waiting job may run, when a running one was due, or when a dead one failed.
${examples('holdfast jobs list -w table', 'holdfast jobs list mails --state dead')}`,
    )
    .action(async (queue: string | undefined, flags: ListFlags, command: Command) => {
      const limit = limitOf(flags);
      await withClient(command, ({ client, options: { format } }) =>
        printList(format, jobsOf(client.jobs, { ...command.opts(), queue }, limit), JOBS),
      );
    });
}

const HELP = {
  retry: [
    'retried',
    'run dead or waiting jobs now, with their attempts reset',
    'it is running, does not exist, or another job has its key',
    'Only one job with the same `key` option can wait or run at a time',
  ],
  discard: [
    'discarded',
    'delete dead or waiting jobs, or a dormant schedule by its name',
    'it is running, does not exist, or is a schedule that a process declares',
    'To discard a schedule, first remove it from the code of all running workers',
  ],
} as const;

type AllFlags = { readonly all?: string; readonly state: 'dead' | 'waiting' };

function addSettlement(jobs: Command, action: keyof typeof HELP): void {
  const [done, description, reasons, hint] = HELP[action];
  jobs
    .command(`${action} [ids...]`)
    .description(description)
    .option('--all <queue>', 'every dead letter of this queue or schedule')
    .addOption(
      new Option('--state <state>', 'with --all: the jobs to select')
        .choices(['dead', 'waiting'])
        .default('dead'),
    )
    .addHelpText(
      'after',
      `
Exit code: 1 if one is left, since ${reasons}.
The others are ${done} all the same.
${examples(`holdfast jobs ${action} mails:1798513200000`, `holdfast jobs ${action} --all mails`)}`,
    )
    .action(async (given: string[], { all, state }: AllFlags, command: Command) => {
      const ids = [...new Set(given)];
      if ((all !== undefined) === ids.length > 0)
        throw usageError('give either ids from `holdfast jobs list`, or --all QUEUE');
      const settle = async ({ client, options }: ClientContext): Promise<void> => {
        // Read all ids first: a job that fails again returns at the end of the list.
        const found = all === undefined ? [] : jobsOf(client.jobs, { queue: all, state });
        for await (const { id } of found) ids.push(id);
        const left: string[] = [];
        for (let at = 0; at < ids.length; at += BATCH) {
          const batch = ids.slice(at, at + BATCH);
          const results = await Promise.all(batch.map((id) => client.jobs[action](id)));
          left.push(...batch.filter((_id, i) => !results[i]));
        }
        const count = ids.length - left.length;
        printResult(options.format, { [done]: count, left }, `${count} ${done}`);
        const more = left.length > 1 ? ` (nor ${left.length - 1} more)` : '';
        if (left.length === 0) return;
        const remedy = `See its state with \`holdfast jobs list\`. ${hint}`;
        throw rejected('not-found', `could not ${action} ${left[0]}${more}: ${reasons}. ${remedy}`);
      };
      await withClient(command, settle, { exactlyOnce: true });
    });
}

function addRun(jobs: Command): void {
  jobs
    .command('run <schedule>')
    .description('add a run of a schedule now, and print its id without waiting for it')
    .addHelpText('after', examples('holdfast jobs run report'))
    .action(async (name: string, _flags: object, command: Command) => {
      const run = async ({ client, options }: ClientContext): Promise<void> => {
        const result = await client.jobs.runNow(name);
        printResult(options.format, result, result.id);
        if (!result.added)
          process.stderr.write('No run was added: the printed id is that of an unfinished run.\n');
      };
      await withClient(command, run, { exactlyOnce: true });
    });
}

export function addJobCommands(program: Command): void {
  const jobs = program
    .command('jobs')
    .description('show the queues and schedules that you may read, and manage their jobs')
    .addHelpText(
      'after',
      `
Times are local. NOTE is "dormant" for a schedule that no running process declares. It is
"withheld" while jobs that may have ended a process wait for a missing voter: start that voter, or
accept the risk with retry or run.
${examples('holdfast jobs', 'holdfast jobs list mails --state dead', 'holdfast jobs run report')}`,
    )
    .action(async (_flags: object, command: Command) => {
      await withClient(command, async ({ client, options: { format } }) => {
        const queues = await client.jobs.queues();
        if (format === 'json') printJson(queues);
        else printText(table([...COLUMNS, 'note'], queues.map(rowOf)));
      });
    });
  addList(jobs);
  addSettlement(jobs, 'retry');
  addSettlement(jobs, 'discard');
  addRun(jobs);
}
