/**
 * Asks a replayed registry what the commands of a run may never ask. Equal snapshots prove nothing
 * about the state that a snapshot leaves out, or that a restore has to derive.
 */
import { encodeQuery, type RegistryView } from '../../src/registry/index.ts';
import type { ApplyContext } from '../../src/node/index.ts';
import type { Application } from './application.ts';
import { partsOf, resultsOf } from './retry-safety.ts';

/** How many of the latest opening commands, and of the other numbered ones, arrive again. */
const REPEATED = 6;
const ALL = { start: '', end: undefined } as const;
const LIMIT = 1_000;

export class ReplayProbes {
  readonly #openings: Uint8Array[] = [];
  readonly #numbered: Uint8Array[] = [];

  /** Keeps a command that has succeeded, if a duplicate of it must have no effect. */
  applied(command: Uint8Array, result: Uint8Array): void {
    const parts = partsOf(command);
    if (!parts.every(({ header }) => header.sequence > 0 || header.opening)) return;
    if (resultsOf(parts, result).some((one) => one === undefined || one.type === 'error')) return;
    const kept = parts[0]?.header.opening ? this.#openings : this.#numbered;
    if (kept.push(command) > REPEATED) kept.shift();
  }

  /** Names a response in which two registries differ. `context` is that of their last command. */
  difference(one: Application, other: Application, context: ApplyContext): string | undefined {
    const [ones, others] = [this.#responsesOf(one, context), this.#responsesOf(other, context)];
    return ones.keys().find((name) => ones.get(name) !== others.get(name));
  }

  #responsesOf(
    { stateMachine, registry }: Application,
    context: ApplyContext,
  ): Map<string, string> {
    const { revision, compactRevision, counts, freeBytes } = registry as RegistryView;
    const range = { type: 'range', ...ALL, limit: 0, keysOnly: false } as const;
    const queries = {
      keys: { ...range, revision },
      'oldest keys': { ...range, revision: compactRevision },
      locks: { type: 'locks', ...ALL, limit: LIMIT },
      sessions: { type: 'sessions', after: 0, limit: LIMIT },
      limits: { type: 'limits' },
    } as const;
    const responses = new Map([
      ['counts', JSON.stringify({ ...counts, freeBytes, compactRevision })],
    ]);
    for (const [name, query] of Object.entries(queries)) {
      responses.set(name, textOf(stateMachine.query(encodeQuery(query))));
    }
    const duplicates = [...this.#openings, ...this.#numbered];
    const results = duplicates.map((command) => textOf(stateMachine.apply(command, context)));
    return responses.set('results of duplicates', results.join());
  }
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}
