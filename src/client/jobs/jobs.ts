/** Implements `Jobs`: the calls of producers and operators. Handlers go to a `JobWorker`. */
import {
  checkKnownOptions,
  HoldfastError,
  invalid,
  optionNames,
  supports,
} from '../../base/index.ts';
import { isStandardSchema, SCHEMA_LIBRARIES } from '../../base/standard-schema.ts';
import { JOB_LIMITS, JOB_REQUESTS, type JobCommand } from '../../registry/schema/index.ts';
import type { JobQuery, StoredJob } from '../../registry/schema/index.ts';
import type { CallOptions, Duration } from '../api/common.ts';
import type { AddedJob, CronOptions, FoundJob, JobAddEvent, JobDetails } from '../api/jobs.ts';
import type { JobHandler, JobOptions, JobQueue, JobRun, Jobs, JobState } from '../api/jobs.ts';
import type { ListJobsOptions, QueueDetails, QueueOptions } from '../api/jobs.ts';
import type { ScheduleDetails, WorkOptions } from '../api/jobs.ts';
import type { ReadOptions } from '../api/keys.ts';
import { declareQueue } from '../calls/work-metrics.ts';
import { string, wholeNumber } from '../values/arguments.ts';
import { knownOptions } from '../values/option-names.ts';
import { foundJob, withStoredText } from './data.ts';
import { decodeResult, encodeRequest, explainLevel, tooEarly, type JobsHost } from './host.ts';
import { addCommand, checkFunction, checkName, checkText, cronSettings } from './options.ts';
import { durationOrZero, workSettings, type WorkSettings } from './options.ts';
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
const STATES: readonly unknown[] = [undefined, 'waiting', 'running', 'dead', 'done'];

type StopOptions = Parameters<Jobs['stop']>[0];

export class ClientJobs implements Jobs {
  readonly worker: JobWorker;
  /** Called two frames below the program's call of `cron` or `work`. */
  onDeclared: ((name: string, handler: JobHandler) => void) | undefined;
  readonly #host: JobsHost;
  readonly #warned = new Set<string>();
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
  ): JobHandler {
    const form = 'cron(name, { cron: expression, timeZone }, handler)';
    if (more.length > 0) throw invalid(`put options beside the cron expression: ${form}`);
    return this.#handle(cronSettings(name, when, handler));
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
      call?: CallOptions,
    ): Promise<T> => {
      const event: JobAddEvent = { queue: name, traceparent: job.traceparent ?? undefined };
      return traceAdd(event, () => {
        // In a flood, preparing the rejected jobs would cost a third of the rate.
        const rejection = call && this.#host.rejection?.(call);
        if (rejection !== undefined) return rejection;
        const command = addCommand(name, job, event.traceparent ?? undefined);
        this.#checkStore(name);
        return withStoredText(
          name,
          schema,
          data,
          (text) => use({ ...command, data: text }),
          this.#warnOnce,
        );
      }) as Promise<T>;
    };
    return {
      name,
      // Not `async`, which would throw each rejection of a flood once more.
      add: (data, options = {}) => {
        try {
          if (typeof options !== 'object' || !options)
            throw invalid('add() takes an object of options');
          const { timeout, signal, ...job } = options;
          const call = { timeout, signal } as CallOptions;
          return prepare(data, job, (add) => this.#propose<AddedJob>(add, call), call);
        } catch (error) {
          return Promise.reject(error);
        }
      },
      op: async (data, options = {}) => {
        const command = await prepare(data, options, (add) => Promise.resolve(add));
        const feature = JOB_REQUESTS[command.type].type;
        // The level is unknown until a node has responded.
        if (!supports(this.#host.level(), feature)) await this.list({ limit: 0 });
        if (!supports(this.#host.level(), feature)) throw tooEarly(feature, 'not-applied');
        const operation = this.#host.machine.operation(encodeRequest(command));
        return { ...operation, read: (result) => decodeResult(operation.read(result)) as AddedJob };
      },
      get: async (key, options) =>
        await this.#get({ type: 'getKeyed', queue: name, key: checkText(key, 'key') }, options),
      discard: async (key, options) =>
        await this.#propose(
          { type: 'discardKeyed', queue: name, key: checkText(key, 'key') },
          options,
        ),
      work: (handler, options = {}) => {
        checkFunction(handler, `the handler of ${name}`);
        const work = { name, schema, handler: handler as WorkSettings['handler'] };
        return this.#handle(workSettings(work, options as WorkOptions));
      },
    };
  }

  #handle(settings: WorkSettings): JobHandler {
    const queue = this.worker.add(settings, this.#host.process?.isService === true);
    declareQueue(settings.name);
    const stop = async (options?: StopOptions): Promise<void> => {
      const drainMs = drainOf(options);
      if (queue.settings === settings) await this.awaitStop(this.worker.remove(queue, drainMs));
    };
    const handler = { stop, [Symbol.asyncDispose]: () => stop() };
    this.onDeclared?.(settings.name, handler);
    return handler;
  }

  /** `testJobs` and `testService` move their clock meanwhile. */
  awaitStop(stopping: Promise<void>): Promise<void> {
    return stopping;
  }

  async get(id: string, options?: ReadOptions): Promise<FoundJob | undefined> {
    return await this.#get({ type: 'get', id: checkId(id) }, options);
  }

  async #get(query: JobQuery, options: ReadOptions | undefined): Promise<FoundJob | undefined> {
    const job = await this.#query<StoredJob | null>(query, options);
    return job === null ? undefined : foundJob(job);
  }

  async list(options: ListJobsOptions<JobState | 'done'> = {}): Promise<readonly JobDetails[]> {
    checkKnownOptions('jobs.list', options, LIST_NAMES);
    const { queue, state, limit = Number.MAX_SAFE_INTEGER, after, ...read } = options;
    if (queue !== undefined) checkName(queue);
    if (!STATES.includes(state))
      throw invalid("state must be 'waiting', 'running', 'dead' or 'done'");
    const all: FoundJob[] = [];
    for (let left = wholeNumber(limit, 'limit'); ; left = limit - all.length) {
      const page = { limit: Math.min(left, JOB_LIMITS.batch), after: all.at(-1)?.cursor ?? after };
      const { jobs, hasMore } = await this.#query<{ jobs: StoredJob[]; hasMore: boolean }>(
        { type: 'list', queue, state, ...page },
        read,
      );
      for (const job of jobs) all.push(foundJob(job));
      if (hasMore && all.length < limit) continue;
      // A job that has moved to a later state between two pages is in both.
      const latest = new Map(all.map((job) => [job.id, job]));
      return all.filter((job) => latest.get(job.id) === job) as JobDetails[];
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

  async stop(options?: StopOptions): Promise<void> {
    await this.awaitStop(this.worker.stop(drainOf(options)));
  }

  #propose<T>(command: JobCommand, options: CallOptions | undefined): Promise<T> {
    knownOptions('call', options);
    return this.#resultOf(command, this.#host.machine.propose(encodeRequest(command), options));
  }

  #query<T>(query: JobQuery, options: ReadOptions | undefined): Promise<T> {
    return this.#resultOf(query, this.#host.machine.query(encodeRequest(query).body, options));
  }

  #resultOf<T>(
    { type }: JobCommand | JobQuery,
    call: Promise<{ payload: Uint8Array }>,
  ): Promise<T> {
    return call.then(
      ({ payload }) => decodeResult(payload) as T,
      (error: unknown) => explainLevel(this.#host, type, error),
    );
  }

  readonly #warnOnce = (text: string): void => {
    if (!this.#warned.has(text)) this.#host.environment.warn?.(text);
    this.#warned.add(text);
  };

  /** Warns once if no disk keeps the jobs. */
  #checkStore(queue: string): void {
    if (this.#hasCheckedStore) return;
    this.#hasCheckedStore = true;
    const warn = (isLost: boolean): void => {
      const fact = `the waiting jobs of ${queue} and other queues are lost if all nodes stop`;
      const remedy =
        'To keep them, set `backups` (HOLDFAST_BACKUPS), or give each node a `store` on a ' +
        'lasting disk, like FileLogStore (HOLDFAST_DATA)';
      const { process, environment } = this.#host;
      if ((isLost || process?.isEphemeral()) && !process?.hasBackups())
        environment.warn?.(`${fact}. ${remedy}`);
    };
    this.#host.isInMemory().then(warn, () => (this.#hasCheckedStore = false));
  }
}

function checkId(id: string): string {
  checkName(string(id, 'id').split(':', 1)[0]!);
  return id.slice(0, JOB_LIMITS.textChars);
}

function drainOf(options: StopOptions = {}): number | undefined {
  checkKnownOptions('stop', options, STOP_NAMES);
  return options.drain === undefined ? undefined : durationOrZero(options.drain, 'drain');
}
