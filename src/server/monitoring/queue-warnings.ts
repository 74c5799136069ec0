/** Warns in the node's log of queues that near their limit. */
import { MIB } from '../../base/index.ts';
import type { Environment } from '../../node/index.ts';
import type { QueueDetails, QueueUse, RegistryView } from '../../registry/index.ts';
import { nearlyFull } from './near-limits.ts';

const REPEAT_MS = 600_000;
/** A full state fills all queues at once, so only the fullest are named. */
const MAX_NAMED = 3;
/** The pause between two checks, for each queue. A check takes a hundredth of that, or less. */
const PAUSE_MS = 0.1;

export class QueueWarnings {
  readonly #environment: Pick<Environment, 'now' | 'log'>;
  readonly #warnedAt = new Map<string, number>();
  #nextCheckAt = 0;

  constructor(environment: Pick<Environment, 'now' | 'log'>) {
    this.#environment = environment;
  }

  /** Call it after each applied batch: a burst can fill a queue between two ticks of a timer. */
  check({ jobs }: Pick<RegistryView, 'jobs'>): void {
    if (jobs === undefined) return;
    const now = this.#environment.now();
    if (now < this.#nextCheckAt) return;
    const all = jobs.use();
    this.#nextCheckAt = now + all.length * PAUSE_MS;
    for (const [name, at] of this.#warnedAt) if (now - at >= REPEAT_MS) this.#warnedAt.delete(name);
    for (const use of nearlyFull(all).slice(0, MAX_NAMED)) {
      if (this.#warnedAt.has(use.name)) continue;
      this.#warnedAt.set(use.name, now);
      const queue = jobs.queues().find(({ name }) => name === use.name);
      if (queue !== undefined) this.#environment.log('warn', warningOf(use, queue));
    }
  }
}

function warningOf({ name, used, limit }: QueueUse, { waiting, dead }: QueueDetails): string {
  const share = `${Math.floor((100 * used) / limit)}% of ${(limit / MIB).toFixed(1)} MiB`;
  const held = `its ${waiting} waiting jobs and ${dead} dead letters take ${share}`;
  let remedy = waiting > 0 ? 'Run more workers, discard jobs' : 'Delete other data';
  if (dead > waiting) remedy = `Run \`holdfast jobs discard --all ${name}\`, set \`keep.dead\``;
  return (
    `queue ${name} is nearly full: ${held}, beyond which \`add\` fails. That limit shrinks as ` +
    `other queues and keys grow. ${remedy}, or give the nodes more memory`
  );
}
