/** The command jobs: shows queues and schedules, and inspects and manages their jobs. */
import { Option, type Command } from 'commander';
import { printable } from '../../base/index.ts';
import type { FoundJob, Jobs, ListJobsOptions, QueueDetails } from '../../client/api/jobs.ts';
import { withClient, type ClientContext, limitOption, type HoldfastCommand } from '../context.ts';
import { rejected, usageError } from '../exit.ts';
import { itemsOf, jsonText } from '../machines/machine-context.ts';
import { printJson, printLine, printResult, printText, table, type Row } from '../output.ts';
import { dateText } from '../point-in-time.ts';
import { layoutOf, printList } from '../streams/print-list.ts';
import { isoText, listCommand, type ListFlags } from './machine-lists.ts';

/** The most jobs that are retried or discarded at a time. */
const BATCH = 100;
const COLUMNS = ['name', 'rule', 'next', 'last success', 'waiting', 'running', 'dead', 'workers'];
const RARE_COUNTS = ['overdue', 'done', 'expired'] as const;
const STATES = ['waiting', 'running', 'dead', 'done'];

function rowOf(queue: QueueDetails): Row {
  const { name, schedule, lastSuccess, waiting, running, dead, workers } = queue;
  const rule = schedule && `${schedule.cron} ${schedule.timeZone}`;
  const dates = [workers > 0 ? schedule?.next : undefined, lastSuccess];
  const texts = dates.map((ms) => ms && dateText(new Date(ms)));
  const idle = schedule === undefined ? 'no worker' : 'dormant';
  const note = queue.isWithheld ? 'withheld' : workers === 0 ? idle : '';
  const counts = RARE_COUNTS.map((count) => queue[count] > 0 && `${queue[count]} ${count}`);
  const notes = [note, ...counts].filter(Boolean).join(', ');
  return [name, rule, ...texts, waiting, running, dead, workers, notes];
}

function stateOf({ state, isSuperseded }: FoundJob): string {
  return isSuperseded ? `${state}, superseded` : state;
}

function jobRow(job: FoundJob): Row {
  const { id, due, attempt, worker, key, data, error, result } = job;
  const state = stateOf(job);
  return [id, state, isoText(due), attempt, worker, key, jsonText(data), error ?? jsonText(result)];
}

const JOB_COLUMNS = ['id', 'state', 'due', 'attempts', 'worker', 'key', 'data'];
type Filter = ListJobsOptions<FoundJob['state']>;

function jobsOf(jobs: Jobs, filter: Filter, limit?: number): AsyncIterable<FoundJob> {
  return itemsOf(async (page) => {
    const items = await jobs.list({ ...filter, ...page });
    const next = items.length === page.limit ? items.at(-1)?.cursor : undefined;
    return next === undefined ? { items } : { items, next };
  }, limit);
}

function addList(jobs: HoldfastCommand): void {
  listCommand(jobs, 'list [queue]', 'list jobs; finished ones only with --state done')
    .addOption(new Option('--state <state>', 'list only these').choices(STATES))
    .notes(`
DUE is when a waiting job may run, when a running one was due, or when any other one ended.`)
    .examples('holdfast jobs list -w table', 'holdfast jobs list mails --state dead')
    .action(async (queue: string | undefined, flags: ListFlags, command: Command) => {
      const limit = limitOption('--limit', flags.limit);
      const filter: Filter = { ...command.opts(), queue };
      const layout = layoutOf(
        [...JOB_COLUMNS, filter.state === 'done' ? 'result' : 'error'],
        jobRow,
      );
      await withClient(command, ({ client, format }) =>
        printList(format, jobsOf(client.jobs, filter, limit), layout),
      );
    });
}

/** Only a stack has several lines. They are indented, so that none can pass for another field. */
function printJob(job: FoundJob): void {
  const { id, state, due, attempt: attempts, worker, key, rule, data, result, error, stack } = job;
  // oxfmt-ignore
  const fields = {
    id, state: job.isOverdue ? `${state}, overdue` : stateOf(job), due: isoText(due),
    attempts, worker, key, rule: rule && `${rule.cron} ${rule.timeZone}`,
    data: jsonText(data), result: jsonText(result), error, stack,
  };
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const lines = name === 'stack' ? String(value).split('\n') : [String(value)];
    for (const [i, line] of lines.entries())
      printLine((i === 0 ? `${name}:` : '').padEnd(10) + printable(line));
  }
}

function addShow(jobs: HoldfastCommand): void {
  jobs
    .command('show <id>')
    .description('show a job with its data, and its result or its error and stack')
    .option('--key <key>', 'show the newest job with this key; <id> is then the name of its queue')
    .notes(`
Exit code: 1 if there is no such job.`)
    .examples('holdfast jobs show mails:1798513200000', 'holdfast jobs show mails --key welcome/7')
    .action(async (id: string, { key }: { key?: string }, command: Command) => {
      if (id.includes(':') === (key !== undefined))
        throw usageError('give either an id from `holdfast jobs list`, or a queue and --key KEY');
      await withClient(command, async ({ client, format }) => {
        const job = await (key === undefined
          ? client.jobs.get(id)
          : client.jobs.queue(id).get(key));
        const what = key === undefined ? id : `with the key '${key}' in queue ${id}`;
        const hint = 'A finished job is kept only if its workers set `keep.done`';
        if (job === undefined) throw rejected('not-found', `there is no job ${what}. ${hint}`);
        (format === 'json' ? printJson : printJob)(job);
      });
    });
}

const HELP = {
  retry: [
    'retried',
    'run dead or waiting jobs now, with their attempts reset',
    'it is running, does not exist, another job has its key, or it is superseded',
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

function addSettlement(jobs: HoldfastCommand, action: keyof typeof HELP): void {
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
    .notes(`
Exit code: 1 if one is left, since ${reasons}.
The others are ${done} all the same. --all omits the next date of a job with \`cron\`.`)
    .examples(`holdfast jobs ${action} mails:1798513200000`, `holdfast jobs ${action} --all mails`)
    .action(async (given: string[], { all, state }: AllFlags, command: Command) => {
      const ids = [...new Set(given)];
      if ((all !== undefined) === ids.length > 0)
        throw usageError('give either ids from `holdfast jobs list`, or --all QUEUE');
      const settle = async ({ client, format }: ClientContext): Promise<void> => {
        // Read all ids first: a job that fails again returns at the end of the list.
        const found = all === undefined ? [] : jobsOf(client.jobs, { queue: all, state });
        for await (const { id, rule } of found) if (rule === undefined) ids.push(id);
        const left: string[] = [];
        for (let at = 0; at < ids.length; at += BATCH) {
          const batch = ids.slice(at, at + BATCH);
          const results = await Promise.all(batch.map((id) => client.jobs[action](id)));
          left.push(...batch.filter((_id, i) => !results[i]));
        }
        const count = ids.length - left.length;
        printResult(format, { [done]: count, left }, `${count} ${done}`);
        const more = left.length > 1 ? ` (nor ${left.length - 1} more)` : '';
        if (left.length === 0) return;
        const remedy = `See its state with \`holdfast jobs list\`. ${hint}`;
        throw rejected('not-found', `could not ${action} ${left[0]}${more}: ${reasons}. ${remedy}`);
      };
      await withClient(command, settle, { exactlyOnce: true });
    });
}

function addRun(jobs: HoldfastCommand): void {
  jobs
    .command('run <schedule>')
    .description('add a run of a schedule now, and print its id without waiting for it')
    .examples('holdfast jobs run report')
    .clientAction(
      async ({ client, format }, name: string) => {
        const result = await client.jobs.runNow(name);
        printResult(format, result, result.id);
        if (!result.added)
          process.stderr.write('No run was added: the printed id is that of an unfinished run.\n');
      },
      { exactlyOnce: true },
    );
}

export function addJobCommands(program: HoldfastCommand): void {
  const jobs = program
    .command('jobs')
    .description('show the queues and schedules that you may read, and manage their jobs')
    .notes(`
Times are local. NOTE is "dormant" for a schedule that no running process declares. It is
"withheld" while a job that has lost two processes waits five minutes or more, since one more loss
would cost the majority: start the missing voter, or a worker in a client. It also counts runs that
are "overdue" after their default timeout, kept jobs that are "done", and "expired" dead letters.`)
    .examples('holdfast jobs', 'holdfast jobs list mails --state dead', 'holdfast jobs run report')
    .clientAction(async ({ client, format }) => {
      const queues = await client.jobs.queues();
      // `queues` accepts a caller who may only add jobs, but `list` rejects it.
      if (queues.length === 0) await client.jobs.list({ limit: 1 });
      if (format === 'json') printJson(queues);
      else printText(table([...COLUMNS, 'note'], queues.map(rowOf)));
    });
  addList(jobs);
  addShow(jobs);
  addSettlement(jobs, 'retry');
  addSettlement(jobs, 'discard');
  addRun(jobs);
}
