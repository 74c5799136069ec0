/** Implements `Jobs`: the calls of producers and operators. Handlers go to a `JobWorker`. */
import { checkKnownOptions, HoldfastError, optionNames, supports } from '../../base/index.ts';
import { isStandardSchema, SCHEMA_LIBRARIES } from '../../base/standard-schema.ts';
import { JOB_LIMITS, type JobCommand, type JobQuery } from '../../registry/schema/index.ts';
import type { CallOptions, Duration } from '../api/common.ts';
import type { AddedJob, CronOptions, JobAddEvent, JobDetails, JobOptions } from '../api/jobs.ts';
import type { JobQueue, JobRun, Jobs, ListJobsOptions } from '../api/jobs.ts';
import type { QueueDetails, QueueOptions, ScheduleDetails } from '../api/jobs.ts';
import type { ReadOptions } from '../api/keys.ts';
import { string, wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
import { decodeResult, resultOf, sendAtLevel, type JobsHost } from './host.ts';
import { addCommand, checkFunction, checkName, cronSettings, durationOrZero } from './options.ts';
import { invalid, parseData, withChecked, workSettings } from './options.ts';
import { traceAdd } from './tracing.ts';
import { JobWorker } from './worker.ts';

const QUEUE_NAMES = optionNames<QueueOptions<unknown, unknown>>({ schema: true });
const STOP_NAMES = optionNames<{ drain: Duration }>({ drain: true });
const LIST_NAMES = optionNames<ListJobsOptions>({
  queue: true,
  state: true,
  limit: true,
  after: true,
  timeout: true,
  signal: true,
  consistency: true,
});
const STATES: readonly unknown[] = [undefined, 'waiting', 'running', 'dead'];
const DEFAULT_LIST_LIMIT = 100;

export class ClientJobs implements Jobs {
  readonly worker: JobWorker;
  /** Whether the nodes' disks go away with their processes. */
  isEphemeral = false;
  readonly #host: JobsHost;
  #hasCheckedStore = false;

  constructor(host: JobsHost) {
    this.#host = host;
    this.worker = new JobWorker(host);
  }

  get stopped(): Promise<void> {
    return this.worker.stopped;
  }

  cron(
    name: string,
    when: string | CronOptions,
    handler: (run: JobRun) => unknown,
    ...more: unknown[]
  ): void {
    const form = 'cron(name, { cron: expression, timeZone }, handler)';
    if (more.length > 0) throw invalid(`put options beside the cron expression: ${form}`);
    this.worker.add(cronSettings(name, when, handler));
  }

  queue<In, Out>(name: string, queueOptions: QueueOptions<In, Out> = {}): JobQueue<In, Out> {
    checkName(name);
    checkKnownOptions('queue', queueOptions, QUEUE_NAMES);
    const { schema } = queueOptions;
    if (schema !== undefined && !isStandardSchema(schema)) {
      throw invalid(`schema takes ${SCHEMA_LIBRARIES}`);
    }
    const prepare = <T>(
      data: In,
      job: JobOptions,
      use: (add: JobCommand) => Promise<T>,
    ): Promise<T> => {
      const event: JobAddEvent = { queue: name, traceparent: job.traceparent };
      return traceAdd(event, () => {
        const command = addCommand(name, data, { ...job, traceparent: event.traceparent });
        this.#checkStore(name);
        return withChecked(name, schema, data, () => use(command));
      }) as Promise<T>;
    };
    return {
      name,
      add: async (data, options = {}) => {
        if (typeof options !== 'object' || !options)
          throw invalid('add() takes an object of options');
        const { timeout, signal, ...job } = options;
        return await prepare(data, job, (add) =>
          this.#propose<AddedJob>(add, { timeout, signal } as CallOptions),
        );
      },
      op: async (data, options = {}) => {
        const command = await prepare(data, options, (add) => Promise.resolve(add));
        // Rejects with the reason if the cluster has no jobs yet.
        if (!supports(this.#host.level(), 'jobs')) await this.list({ limit: 0 });
        const encoded = await sendAtLevel(this.#host, command, (one) => Promise.resolve(one));
        const operation = this.#host.machine.operation(encoded);
        return { ...operation, read: (result) => decodeResult(operation.read(result)) as AddedJob };
      },
      work: (handler, options = {}) => {
        checkFunction(handler, `the handler of ${name}`);
        const handle = (text: string, run: JobRun): unknown =>
          withChecked(name, schema, parseData(text), (data) => handler(data, run));
        this.worker.add(workSettings(name, handle, options));
      },
    };
  }

  async list(options: ListJobsOptions = {}): Promise<readonly JobDetails[]> {
    checkKnownOptions('jobs.list', options, LIST_NAMES);
    const { queue, state, limit = DEFAULT_LIST_LIMIT, after, ...read } = options;
    if (queue !== undefined) checkName(queue);
    if (!STATES.includes(state)) throw invalid("state must be 'waiting', 'running' or 'dead'");
    const all: JobDetails[] = [];
    for (let left = wholeNumber(limit, 'limit'); ; left = limit - all.length) {
      const page = { limit: Math.min(left, JOB_LIMITS.batch), after: all.at(-1)?.cursor ?? after };
      const { jobs, hasMore } = await this.#query<{ jobs: JobDetails<string>[]; hasMore: boolean }>(
        { type: 'list', queue, state, ...page },
        read,
      );
      for (const job of jobs) all.push({ ...job, data: shownData(job.data) });
      if (!hasMore || all.length >= limit) return all;
    }
  }

  queues(options?: ReadOptions): Promise<readonly QueueDetails[]> {
    return this.#query({ type: 'queues' }, options);
  }

  async schedules(options?: ReadOptions): Promise<readonly ScheduleDetails[]> {
    return (await this.queues(options)).flatMap(({ schedule }) => schedule ?? []);
  }

  async retry(id: string, options?: CallOptions): Promise<boolean> {
    return await this.#propose({ type: 'retry', id: checkId(id) }, options);
  }

  async discard(id: string, options?: CallOptions): Promise<boolean> {
    return await this.#propose({ type: 'discard', id: checkId(id) }, options);
  }

  async runNow(name: string, options?: CallOptions): Promise<AddedJob> {
    const command = { type: 'runNow', queue: checkName(name) } as const;
    const run = (): Promise<AddedJob | null> => this.#propose(command, options);
    const added = (await run()) ?? (await this.worker.registration(name)?.then(run)) ?? null;
    if (added !== null) return added;
    throw new HoldfastError(
      'not-found',
      `there is no schedule ${name}: \`holdfast jobs\` lists them`,
    );
  }

  async stop(options: { readonly drain?: Duration | undefined } = {}): Promise<void> {
    checkKnownOptions('stop', options, STOP_NAMES);
    const { drain } = options;
    await this.worker.stop(drain === undefined ? undefined : durationOrZero(drain, 'drain'));
  }

  #propose<T>(command: JobCommand, options: CallOptions | undefined): Promise<T> {
    knownOptions('call', options);
    return resultOf(this.#host, command, (one) => this.#host.machine.propose(one, options));
  }

  #query<T>(query: JobQuery, options: ReadOptions | undefined): Promise<T> {
    return resultOf(this.#host, query, ({ body }) => this.#host.machine.query(body, options));
  }

  /** Warns once if no disk keeps the jobs. */
  #checkStore(queue: string): void {
    if (this.#hasCheckedStore) return;
    this.#hasCheckedStore = true;
    const warn = (isLost: boolean): void => {
      const fact = `the waiting jobs of ${queue} and other queues are lost if all nodes stop`;
      const remedy = 'To keep them, give each node a `store` on a lasting disk, like FileLogStore';
      if (isLost || this.isEphemeral) this.#host.environment.warn?.(`${fact}. ${remedy}`);
    };
    this.#host.isInMemory().then(warn, () => (this.#hasCheckedStore = false));
  }
}

function checkId(id: string): string {
  checkName(string(id, 'id').split(':', 1)[0]!);
  return id.slice(0, JOB_LIMITS.textChars);
}

/** Another client may have stored text that is not JSON, which must not hide the other jobs. */
function shownData(text: string): unknown {
  try {
    return parseData(text);
  } catch {
    return text;
  }
}
