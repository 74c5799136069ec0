/** Bugs that make state machines lose work, or diverge unnoticed. */
import type { Mutant } from './mutant.ts';

const FIRING = 'src/registry/commands/timer-firing.js';

const bugs: readonly Mutant[] = [
  {
    id: 'timer-full',
    breaks: 'a timer is dropped when its command fails because the state is full',
    foundBy: 'jobs',
    file: FIRING,
    text: 'keepFailed(state, timer, result);',
    replacement: "if (result.code !== 'state-full') keepFailed(state, timer, result);",
  },
  {
    id: 'timer-locked',
    breaks: 'a timer is dropped when its command fails because of a lock',
    foundBy: 'jobs',
    file: FIRING,
    text: 'keepFailed(state, timer, result);',
    replacement: "if (result.code !== 'locked') keepFailed(state, timer, result);",
  },
  {
    id: 'letters-full',
    breaks: 'a timer that throws is dropped when dead letters are at their limit',
    foundBy: 'jobs',
    file: 'src/registry/commands/dead-letters.js',
    text: '>= limits.maxMachineTimers)',
    replacement: '>= limits.maxMachineTimers) return !header.isEffect; if (false)',
  },
  {
    id: 'retry-keeps',
    breaks: 'a dead letter is kept after it is retried or discarded',
    foundBy: 'jobs',
    file: 'src/registry/commands/dead-letters.js',
    text: 'this.#records.remove(key, MAX_BATCH);',
    replacement: '',
  },
  {
    id: 'schedule-twice',
    breaks: 'a scheduled run is repeated if the next one is planned in the same second',
    foundBy: 'jobs',
    file: FIRING,
    text: '(due ?? state.date) : state.date;',
    replacement: '(due ?? state.date) : state.date - 20;',
  },
  {
    id: 'date-back',
    breaks: "the date of state machines follows the leader's clock backwards",
    foundBy: 'jobs',
    file: 'src/registry/state.js',
    text: 'Math.max(this.leaderClock, this.machines.lastDate)',
    replacement: 'this.leaderClock',
  },
  {
    id: 'effect-vanishes',
    breaks: 'an effect is dropped after its last attempt, instead of becoming a dead letter',
    foundBy: 'jobs',
    file: 'src/machine/effects/stored-effects.js',
    text: 'if (isLast && call.addDeadLetter(',
    replacement: 'if (isLast || isLast && call.addDeadLetter(',
  },
  {
    id: 'digest-ignored',
    breaks: "a replica never compares its digests with the leader's",
    foundBy: 'edited-code',
    file: 'src/registry/machine-digests.js',
    text: '=== digests[i])',
    replacement: '=== digests[i] || true)',
  },
  {
    id: 'diverged-stays',
    breaks: "a follower that diverges in new entries never fetches the leader's state",
    foundBy: 'edited-code',
    file: 'src/node/snapshots/state-repair.js',
    text: '(isDue && this.#machine.divergedAt !== undefined)',
    replacement: '(isDue && this.#machine.divergedAt <= raft.inheritedIndex)',
  },
  {
    id: 'internal-open',
    breaks: "clients may submit a state machine's internal commands",
    foundBy: 'jobs',
    file: 'src/machine/hosted-machine.js',
    text: "!('due' in context.caller)",
    replacement: 'false',
  },
  {
    id: 'events-by-topic',
    breaks: 'the events of one command arrive grouped by topic, not in their order',
    foundBy: 'jobs',
    file: 'src/registry/commands/machine-events.js',
    text: 'this.#lists.size < 2 ||',
    replacement: 'true ||',
  },
];

export const jobMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  workload: 'machine-jobs',
  nodes: 3,
  extras: [],
}));
