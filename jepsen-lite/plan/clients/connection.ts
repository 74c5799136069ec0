/** The calls, arguments and variables that all kinds of clients share. */
import { HoldfastError } from '../../../src/base/index.ts';
import type { Guard } from '../../real/guard.ts';
import type { ManagedProcess } from '../../real/managed-process.ts';
import type { Holder, Holders } from '../holders.ts';
import type { PlanCall, PlanTarget } from '../plan.ts';
import { signalAll } from '../processes.ts';

/** A call as every kind of client takes it. */
export interface Call {
  readonly f: string;
  readonly key?: string | undefined;
  readonly value?: unknown;
}

export interface Connection {
  call(call: Call): Promise<unknown>;
  close(): unknown;
}

/** The working directory, target ports and process guard with which a client is started. */
export interface ClientLocation {
  /** The directory of the plan file, in which commands run. */
  readonly cwd: string;
  readonly target: PlanTarget;
  readonly guard: Guard;
  /** The number of the client. */
  readonly client: number;
  /** Gets each line that the client's processes print to stderr, and their ends. */
  readonly holders: Holders;
}

/**
 * Returns the arguments that a client receives: `cas` has `from` and `to` instead of `value`, and a
 * transaction has `steps`.
 */
export function argumentsOf({ f, key, value }: Call): Partial<Record<keyof PlanCall, unknown>> {
  if (f === 'txn') return { steps: value };
  if (f !== 'cas' || !Array.isArray(value)) return { key, value };
  const [from, to] = value as readonly unknown[];
  return { key, from, to };
}

export function missingCall(f: string, there: readonly string[]): HoldfastError {
  const found = there.length === 0 ? 'none' : there.join(', ');
  return new HoldfastError('invalid-argument', `client: there is no call '${f}', only ${found}`);
}

/** The variables available in a client's command lines. */
export function variablesOf({ port, ports }: PlanTarget): Record<string, string> {
  return { PORT: String(port), PORTS: ports.join(',') };
}

/** A process of a client, as a holder of locks. */
export function holderOf(client: number, running: () => ManagedProcess): Holder {
  return {
    id: client,
    pause: () => {
      // Stop the group first: a short hold may end during the search for descendants.
      running().kill('SIGSTOP');
      signalAll(running(), 'SIGSTOP');
      return true;
    },
    resume: () => signalAll(running(), 'SIGCONT'),
  };
}
