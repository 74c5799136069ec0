/** Probes whether a program serves clients, with a write and a read that must show it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { short } from '../history/describe.ts';
import { isMistake, reasonOf, type Caller } from './caller.ts';
import type { Calls } from './calls.ts';
import type { Call } from './clients/connection.ts';

const RETRY_MS = 100;

export interface ProbeRetries {
  readonly forMs: number;
  readonly isOver: () => boolean;
  /** Called with the reason each time that a call has failed. */
  readonly onFailure: (reason: string) => void;
}

/** What the calls of a probe returned: the read, the write, and the read again. */
interface Probed {
  readonly read: Call;
  readonly write: Call;
  readonly before: unknown;
  readonly after: unknown;
}

/**
 * Retries a probe until all its calls succeed. Throws the last error if they do not in time, or if
 * a retry would not help. Resolves to undefined if there is nothing to compare.
 */
export async function probe(
  caller: Caller,
  calls: Calls | undefined,
  { forMs, isOver, onFailure }: ProbeRetries,
): Promise<Probed | undefined> {
  const deadline = performance.now() + forMs;
  for (;;) {
    const probed = await attempt(caller, calls);
    const { failure } = caller;
    if (failure === undefined || isOver()) return probed;
    if (isMistake(failure) || performance.now() > deadline) throw failure;
    onFailure(reasonOf(failure));
    await sleep(RETRY_MS);
  }
}

async function attempt(caller: Caller, calls: Calls | undefined): Promise<Probed | undefined> {
  if (calls === undefined) {
    await caller.connect();
    return undefined;
  }
  const [read, write] = calls.probe();
  const before = await caller.call(read);
  if (caller.failure === undefined) await caller.call(write);
  if (caller.failure !== undefined) return undefined;
  return { read, write, before, after: await caller.call(read) };
}

/**
 * Validates the plan before any fault: reads must show what was written, and nothing else. Resolves
 * to a description of the mistake, if there is one.
 */
export async function firstFault(
  caller: Caller,
  calls: Calls | undefined,
  retries: ProbeRetries,
): Promise<string | undefined> {
  let probed: Probed | undefined;
  try {
    probed = await probe(caller, calls, retries);
  } catch (error) {
    return `no call succeeded: ${reasonOf(error)}`;
  }
  if (probed === undefined || retries.isOver()) return undefined;
  if (caller.proxies.opened === 0) {
    return 'client: its calls succeed, but not at the port that it was given, $PORT';
  }
  const { read, write } = probed;
  const [before, after] = [probed.before, probed.after].map((output) => foundBy(read, output));
  const reading = [read.f, read.key].filter((word) => word !== undefined).join(' ');
  if (!isEmpty(before)) {
    const rule = before === '' ? NO_VALUE : NO_DATA;
    return `${reading} returned ${short(before)} before anything was written: ${rule}`;
  }
  const written = foundBy(write, write.value);
  if (shows(after, written)) return await swapFault(caller, calls?.swap?.(write));
  const wanted = Array.isArray(after) ? 'a list of all elements' : 'the value, or nothing';
  const returned = `${reading} returned ${short(after)}`;
  return `client: ${returned} right after ${write.f} ${short(written)}, not ${wanted}`;
}

const NO_DATA = 'the program has to begin without data, and to keep its files in $DATA';
const NO_VALUE = 'return null for a key that is not there, since empty text is a value';

/**
 * Checks that `cas` reports whether it swapped: the same call must succeed once, and then fail.
 * Returns the mistake, if any.
 */
async function swapFault(caller: Caller, swap: Call | undefined): Promise<string | undefined> {
  if (swap === undefined) return undefined;
  for (const happens of [true, false]) {
    const swapped = await caller.call(swap);
    if (caller.failure !== undefined) return `client: cas failed: ${reasonOf(caller.failure)}`;
    if (swapped === happens) continue;
    const [from, to] = swap.value as readonly unknown[];
    const what = `cas ${swap.key} from ${short(from)} to ${short(to)}`;
    const why = `${short(from)} ${happens ? 'was the value' : 'was replaced before'}`;
    return `client: ${what} returned ${short(swapped)}, not ${happens}, though ${why}`;
  }
  return undefined;
}

/**
 * Extracts the value from a probe's call. A probe's transaction has one step, whose third element
 * is the value.
 */
function foundBy({ f }: Call, output: unknown): unknown {
  if (f !== 'txn') return output;
  const [step] = output as readonly (readonly unknown[])[];
  return step?.[2];
}

function isEmpty(output: unknown): boolean {
  return output === null || (Array.isArray(output) && output.length === 0);
}

function shows(output: unknown, value: unknown): boolean {
  return output === value || (Array.isArray(output) && output.includes(value));
}
