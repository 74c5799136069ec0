/** The workloads of one run. Each has its own clients, and its checkers see only their calls. */
import type { Operation } from '../history/operation.ts';
import { OperationRecorder } from '../workloads/client-record.ts';
import { evaluate, type Evaluation } from '../workloads/evaluate.ts';
import { simulatedWorkloads } from '../workloads/index.ts';
import type { CreateWorkload, Workload } from '../workloads/workload.ts';
import { CallRate } from './call-rate.ts';
import type { ClusterParts } from './cluster.ts';
import { sharesOf, type Configuration } from './configuration.ts';
import { NS_PER_MS, type Recorder } from './recorder.ts';
import { NAME_SEPARATOR, ofWorkload, type Phase, type RunRecord } from './run-record.ts';
import type { WorkloadShare } from './workload-mix.ts';

/** The history of one workload. Its operations are also added to the history of the run. */
class WorkloadRecorder extends OperationRecorder {
  readonly #whole: OperationRecorder;

  constructor(whole: OperationRecorder) {
    super();
    this.#whole = whole;
    this.onUnknown = () => whole.onUnknown();
  }

  nowNs(): number {
    return this.#whole.nowNs();
  }

  override newProcess(): number {
    return this.#whole.newProcess();
  }

  override begin(operation: Operation): (end: Operation) => void {
    const [endOwn, endInWhole] = [super.begin(operation), this.#whole.begin(operation)];
    return (end) => {
      endOwn(end);
      endInWhole(end);
    };
  }
}

export interface RunWorkload extends Omit<WorkloadShare, 'workload'> {
  readonly workload: Workload;
}

export interface RecordedWorkload extends RunWorkload {
  readonly recorder: OperationRecorder;
  readonly rate: CallRate | undefined;
}

/** Creates the workloads that the configuration names, or `own` in their place. */
export function workloadsOf(configuration: Configuration, own?: CreateWorkload): RunWorkload[] {
  return sharesOf(configuration).map(({ workload: name, ...share }) => {
    const create = own ?? simulatedWorkloads[name];
    if (create === undefined) throw new RangeError(`no workload ${name}`);
    return { ...share, workload: create() };
  });
}

export function recordedIn(whole: Recorder, one: RunWorkload): RecordedWorkload {
  const { callsPerSecond } = one;
  const rate = callsPerSecond === undefined ? undefined : new CallRate(whole.world, callsPerSecond);
  return { ...one, recorder: new WorkloadRecorder(whole), rate };
}

/** What the workloads need on the nodes. At most one of them has an application or a program. */
export function partsOf(all: readonly Workload[]): ClusterParts {
  const machines = all.flatMap((one) => Object.entries(one.machines ?? {}));
  return {
    application: all.find((one) => one.application !== undefined)?.application,
    machines: machines.length === 0 ? undefined : Object.fromEntries(machines),
    program: all.find((one) => one.program !== undefined)?.program,
  };
}

export function titleOf(all: readonly Workload[]): RunRecord['workload'] {
  return {
    name: all.map(({ name }) => name).join(NAME_SEPARATOR),
    promise: all.map(({ promise }) => promise).join('; '),
  };
}

export function situationsOf(all: readonly RecordedWorkload[]): Record<string, number> {
  return Object.fromEntries(
    all.flatMap(({ workload, recorder }) =>
      Object.entries(workload.situations?.(recorder.history()) ?? {}),
    ),
  );
}

/** Returns the names of the workloads of which no call began and succeeded under faults. */
export function untestedOf(all: readonly RecordedWorkload[], phases: readonly Phase[]): string[] {
  const { fromMs = 0, toMs = 0 } = phases.find(({ name }) => name === 'safety') ?? {};
  // Entries without a duration are recorded events, not calls.
  const isTest = ({ type, call, return: end }: Operation): boolean =>
    type === 'ok' &&
    end !== call &&
    call >= fromMs * NS_PER_MS &&
    (end ?? Infinity) <= toMs * NS_PER_MS;
  const untested = all.filter(({ recorder }) => !recorder.history().some(isTest));
  return untested.map(({ workload }) => workload.name);
}

/** Checks each workload's history. Positions in the result refer to `whole`, the run's history. */
export function evaluateAll(
  all: readonly RecordedWorkload[],
  whole: readonly Operation[],
): Evaluation {
  if (all.length === 1) return evaluate(all[0]!.workload, whole);
  const each = all.map((one) => evaluateOne(one, whole));
  const broken = each.find((one) => one.broken !== undefined)?.broken;
  return { results: each.flatMap(({ results }) => results), ...(broken && { broken }) };
}

function evaluateOne(
  { workload, recorder }: RecordedWorkload,
  whole: readonly Operation[],
): Evaluation {
  const history = recorder.history();
  const { results, broken } = evaluate(workload, history);
  const processes = [...new Set(history.map(({ process }) => process))];
  const named = (text: string): string => ofWorkload(workload.name, text);
  return {
    results: results.map((result) => ({ ...result, promise: named(result.promise), processes })),
    ...(broken && {
      broken: {
        checker: broken.checker,
        message: named(broken.message),
        operations: broken.operations.map((position) => whole.indexOf(history[position]!)),
      },
    }),
  };
}
