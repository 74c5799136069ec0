/** Determines the outcome of each job at the end of a run. */
import type { DeadLetter, ListedEffect, MachineTimer } from '../../../src/machine/index.ts';
import { decodeQueryResponse, encodeMessage, QueryKind } from '../../../src/machine/messages.ts';
import { runName, type Audit, type Job, type Waiting } from '../../checkers/jobs/records.ts';
import type { WorkloadContext } from '../workload.ts';
import { jobs, type Command } from './machine.ts';
import type { ExternalSystem } from './external-system.ts';

const ROUNDS = 40;
const PAUSE_MS = 500;
/**
 * A timer due within this time counts as about to run. It exceeds any delay or postponement of a
 * job.
 */
const SOON_MS = 2_000;
const ALL_EFFECTS = 10_000;

/**
 * Waits until no job is about to run, or gives up, and returns the state of all jobs. `probe` names
 * an `after` timer that was just set. Its due date shows the leader's wall clock, which the
 * machine's `date` may be ahead of.
 */
export async function audit(
  context: WorkloadContext,
  outside: ExternalSystem,
  { probe, hasDeadLetters }: { readonly probe: string; readonly hasDeadLetters: boolean },
): Promise<Audit> {
  const machine = context.machine(jobs);
  for (let round = 1; ; round++) {
    await context.pause(PAUSE_MS);
    const before = await machine.read();
    const clock = before.answer.runs.find(({ name }) => name === probe)?.due ?? Infinity;
    const waiting: Waiting[] = [];
    for await (const timer of machine.timers()) {
      // A leader whose clock was ahead leaves timers with dates far in the future.
      const isDated = timer.attempts > 0 || jobIn(timer.command).type !== 'after';
      const isOverdue = !isDated || (timer.next ?? 0) < clock + SOON_MS;
      waiting.push({ name: nameOf(timer), isOverdue });
    }
    for (const { effect } of await pendingEffects(context)) {
      waiting.push({
        name: effect.name,
        isOverdue: hasDeadLetters || effect.trouble !== 'fragile',
      });
    }
    const dead: string[] = [];
    for await (const letter of machine.deadLetters()) dead.push(nameOf(letter));
    const { answer: result, revision } = await machine.read();
    const isQuiet = revision === before.revision && !waiting.some(({ isOverdue }) => isOverdue);
    if (isQuiet || round === ROUNDS) return { ...result, waiting, dead, handled: outside.handled };
  }
}

async function pendingEffects(context: WorkloadContext): Promise<ListedEffect<Job>[]> {
  const raw = context.machine({ name: jobs.name, callsOver: (calls) => calls });
  const { payload } = await raw.query(encodeMessage(QueryKind.pending, ALL_EFFECTS));
  return decodeQueryResponse(payload) as ListedEffect<Job>[];
}

function jobIn(command: Command): Job {
  if (command.type !== 'run') throw new TypeError(`a timer has the command ${command.type}`);
  return command.job;
}

/**
 * Returns the name of a timer's or dead letter's job. For a run of a schedule, the name includes
 * the due date, with which its id begins.
 */
export function nameOf(work: MachineTimer<Command> | DeadLetter<Command, Job>): string {
  if ('effect' in work) return work.effect.name;
  const { type, name } = jobIn(work.command);
  const due = Number.parseInt(work.id, 10);
  return type === 'schedule' && !Number.isNaN(due) ? runName(name, due) : name;
}
