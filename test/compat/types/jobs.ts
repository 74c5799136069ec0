/** Jobs, `testJobs`, and the option `shutdown`. */
import type { Server } from 'node:http';
import * as hf from 'holdfast';
import * as hc from 'holdfast/client';
import { z } from 'zod';
import { call, is, signal, some } from './options.ts';

const node = some<hf.HoldfastNode>();
const clock: hf.TestJobsOptions = { now: new Date(), patience: '1s' };
const fake: hf.TestJobs = hf.testJobs(clock);
await fake.advance();
await fake.advance('1d');
is<Date>(fake.now);
is<readonly hc.Jobs[]>([node.jobs, some<hc.HoldfastClient>().jobs, fake]);
const jobs: hf.Jobs = node.jobs;

const schema = z.object({ to: z.string(), copies: z.number().default(1) });
const checked: hc.QueueOptions<z.input<typeof schema>, z.output<typeof schema>> = { schema };
const mails: hc.JobQueue<{ to: string }, { copies: number }> = jobs.queue('mails', checked);
const job: hc.JobOptions = { key: 'k', delay: '1m', at: new Date(), traceparent: '' };
const added: hc.AddedJob = await mails.add({ to: 'ada' }, { ...job, ...call });
is<readonly [string, string, boolean]>([mails.name, added.id, added.added]);
is<hc.Operation<hc.AddedJob>>(await jobs.queue<number>('numbers').op(1, job));

const runs = {
  concurrency: 1,
  attempts: 1,
  retryDelay: (attempt: number) => attempt * 1000,
  timeout: '1m',
  drain: '1s',
  lostRuns: 1,
  lostDelay: 1000,
  onError: (error: unknown, run: hc.JobRun) => void [error, run],
} satisfies hc.WorkOptions;
mails.work(
  ({ copies }, run) => {
    is<readonly number[]>([copies, run.token, run.attempt]);
    is<readonly [string, Date, AbortSignal]>([run.id, run.due, run.signal]);
    is<string | undefined>(run.traceparent);
    throw new hc.PermanentError('no address');
  },
  { ...runs, retryDelay: '1s', limit: 1 },
);
is<Error>(new hf.PermanentError('no address', { cause: 1 }));

const overlaps: readonly hc.JobOverlap[] = ['skip', 'wait', 'allow'];
const rule = { cron: '@daily', timeZone: 'UTC', missed: 'all', overlap: overlaps[0]! } as const;
jobs.cron('report', { ...rule, ...runs } satisfies hc.CronOptions, ({ due }) => due);
jobs.cron('report', '@daily', () => Promise.resolve());
is<string>(hf.checkSchedule(rule satisfies hf.ScheduleOptions).timeZone);

const states: readonly hc.JobState[] = ['waiting', 'running', 'dead'];
const page: hc.ListJobsOptions = { queue: 'mails', state: states[0]!, limit: 1, after: '', signal };
const one: hc.JobDetails = (await jobs.list(page))[0]!;
is<readonly string[]>([one.id, one.queue, one.state, one.cursor]);
is<readonly (string | undefined)[]>([one.key, one.worker, one.error]);
is<readonly [number, number, unknown]>([one.attempt, one.due, one.data]);
const queue: hc.QueueDetails = (await jobs.queues({ consistency: 'lease' }))[0]!;
is<readonly number[]>([queue.waiting, queue.running, queue.dead, queue.workers]);
is<readonly [string, number, number]>([queue.name, queue.succeeded, queue.failed]);
is<readonly (number | undefined)[]>([queue.lastSuccess, queue.firstDue]);
const plan: hc.ScheduleDetails = queue.schedule ?? (await jobs.schedules(call))[0]!;
is<readonly string[]>([plan.name, plan.cron, plan.timeZone, plan.missed, plan.overlap]);
is<readonly (number | undefined)[]>([plan.next, plan.last, plan.unmetSince, plan.skipped]);
is<readonly boolean[]>([queue.isWithheld, plan.isDormant, plan.isRetired]);
is<readonly boolean[]>([await jobs.retry(one.id, call), await jobs.discard(one.id, call)]);
is<hc.AddedJob>(await jobs.runNow('report', call));
is<readonly Promise<void>[]>([jobs.stop({ drain: '1s' }), jobs.stop(), jobs.stopped]);

const [adding, running] = [some<hc.JobAddEvent>(), some<hc.JobRunEvent>()];
adding.traceparent = running.run.traceparent;
is<readonly unknown[]>([adding.queue, adding.result, running.queue, running.error]);

const drain: hf.Drain = () => some<Server>().close();
const shutdown: hf.ShutdownOptions = { drain, drainTimeout: '5s', signals: ['SIGTERM'] };
const store = new hf.MemoryLogStore();
await hf.Holdfast.start({ id: 'a', listen: 'a:1', store, shutdown });
await hf.Holdfast.start({ discover: 'local:7521-7529', store, shutdown: true });
node.onShutdown(() => Promise.resolve());

// The type of a page must not depend on the cursor, or the compiler finds a cycle in this loop.
for (let after: string | undefined = undefined; ;) {
  const listed = await jobs.list({ state: 'dead', after });
  if (listed.length === 0) break;
  after = listed.at(-1)?.cursor;
}

is<hc.JobState>(some<Awaited<ReturnType<hc.Jobs['list']>>>()[0]!.state);

const keep: hc.KeepOptions = { done: '1h', dead: '14d' };
const handler: hc.JobHandler = mails.work((_data, run) => is<string | undefined>(run.key), {
  retryFor: '3d',
  keep,
  onError(_error, run) {
    is<hc.FailedRun<{ copies: number }>>(run);
    is<readonly [number, boolean]>([run.data.copies, run.isLast]);
  },
});
is<Promise<void>>(handler.stop({ drain: '1s' }));
is<AsyncDisposable>(jobs.cron('report', { cron: '@daily', retryFor: '6h', keep }, () => 1));
await mails.add({ to: 'ada' }, { key: 'k', replace: true, cron: '@daily', timeZone: 'UTC' });
await mails.add({ to: 'ada' }, { traceparent: null });
const found: hc.FoundJob = (await mails.get('k', call)) ?? (await jobs.get(one.id, call))!;
is<readonly unknown[]>([found.state === 'done', found.result]);
is<readonly [string | undefined, boolean | undefined]>([found.stack, found.isOverdue]);
is<hc.RepeatRule | undefined>(found.rule);
is<unknown>((await jobs.list({ state: 'done' }))[0]?.result);
is<boolean>(await mails.discard('k', call));
is<readonly number[]>([queue.done, queue.overdue, queue.expired]);
