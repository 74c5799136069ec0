/** Warns of a nearly full heap, and lowers this node's budget so that the state cannot grow. */
import { MIB, supports } from '../../base/index.ts';
import type { StateBudget } from '../../transport/index.ts';
import type { HeapUse, NodeOptions } from '../runtime/contract.ts';

/** From 80% of its limit on, V8 ends a process whose collections free little. */
const FULL_SHARE = 0.75;
const RECOVERED_SHARE = 0.7;
/** A state below this share of the heap limit may grow: rejecting writes would save nothing. */
const STATE_SHARE = 0.05;

export type HeapPhase =
  | { readonly type: 'roomy' | 'full'; readonly capBytes?: undefined }
  | { readonly type: 'capped'; readonly capBytes: number };

export function nextPhase(phase: HeapPhase, heap: HeapUse, stateBytes: number): HeapPhase {
  const share = heap.usedBytes / heap.limitBytes;
  if (share < RECOVERED_SHARE) return { type: 'roomy' };
  if (share < FULL_SHARE || phase.type === 'capped') return phase;
  if (stateBytes < STATE_SHARE * heap.limitBytes) return { type: 'full' };
  return { type: 'capped', capBytes: Math.floor(stateBytes) };
}

export function capped(budget: StateBudget, capBytes: number = Infinity): StateBudget {
  return capBytes < budget.heapBytes ? { ...budget, heapBytes: capBytes } : budget;
}

export class HeapGuard {
  readonly #options: NodeOptions;
  #phase: HeapPhase = { type: 'roomy' };
  /** What every connection reports, so that all peers know the same cap. */
  announcedCap: number | undefined;
  #measured: HeapUse | undefined;
  /** The live heap without the state. Collections are rare, but the state's size is known. */
  #otherBytes = 0;
  /** Undefined unless the heap is nearly full. */
  fullHeap: HeapUse | undefined;

  constructor(options: NodeOptions) {
    this.#options = options;
  }

  get budget(): StateBudget | undefined {
    const { stateBudget: budget } = this.#options;
    return budget && capped(budget, this.#phase.capBytes);
  }

  check(isLeader: boolean, isRestoring: boolean, level: number): void {
    const { environment, stateMachine, settings, transport } = this.#options;
    const [before, measured] = [this.#measured, environment.liveHeap?.()];
    this.#measured = measured;
    // A restore holds two states, but not for long.
    if (measured === undefined || isRestoring) return;
    const stateBytes = stateMachine.memory?.heapBytes ?? 0;
    if (measured !== before) this.#otherBytes = measured.usedBytes - stateBytes;
    const heap = { ...measured, usedBytes: Math.ceil(this.#otherBytes + stateBytes) };
    const isAutomatic = this.budget !== undefined && !Number.isFinite(settings.maxStateBytes);
    // At an earlier level a cap would stop the locks too.
    const mayCap = isAutomatic && supports(level, 'lockReserve');
    const phase = nextPhase(this.#phase, heap, mayCap ? stateBytes : 0);
    const isRoomy = phase.type === 'roomy';
    if (phase.type !== this.#phase.type)
      environment.log(isRoomy ? 'info' : 'warn', textOf(phase, heap));
    [this.#phase, this.fullHeap] = [phase, isRoomy ? undefined : heap];
    // Announcing a budget reopens connections. Only the leader acts on it, and knows its own.
    // It still withdraws a cap from before its election, which its followers would go on reporting.
    if ((isLeader && !isRoomy) || phase.capBytes === this.announcedCap) return;
    this.announcedCap = phase.capBytes;
    transport.identityChanged();
  }
}

function textOf({ type }: HeapPhase, { usedBytes, limitBytes }: HeapUse): string {
  const use = `${Math.round(usedBytes / MIB)} of ${Math.round(limitBytes / MIB)} MiB are in use`;
  if (type === 'roomy') return `the heap has room again: ${use}`;
  const effect = type === 'capped' ? ', so writes that add data fail with state-full' : '';
  return `the heap is nearly full: ${use}${effect}. Free memory, or raise --max-old-space-size`;
}
