/** Draws the faults of one round on real processes. */
import { drawMoveOfAll } from '../faults/addresses.ts';
import { drawBusyNodes } from '../faults/busy.ts';
import { drawFaults } from '../faults/draw-faults.ts';
import type { FaultTargets } from '../faults/fault-targets.ts';
import type { Fault } from '../faults/fault.ts';
import { drawFullMemory } from '../faults/full-memory.ts';
import { overTcp } from '../faults/over-tcp.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import type { FaultGroup } from './fault-groups.ts';

/**
 * When a round's reinstall begins. It needs a healthy cluster, so the round's other faults begin
 * later.
 */
const REINSTALL_HEAD_START_MS = 2_000;

export function drawRound(
  seed: number,
  round: number,
  targets: FaultTargets,
  groups: readonly FaultGroup[],
  can: { readonly fillMemory: boolean; readonly reinstall: boolean; readonly loseJournal: boolean },
): Fault[] {
  const diceFor = (purpose: string): RandomSource =>
    new RandomSource(randomFor(seed, `${purpose} round ${round}`));
  // Real time is expensive, so two mixes of faults run at once.
  const mixed = ['one mix of', 'another mix of']
    .flatMap((mix) => drawFaults(diceFor(mix), targets))
    .map(can.loseJournal ? withoutJournal : withJournal)
    .map(overTcp)
    .map(asKill);
  if (groups.includes('address')) mixed.push(...drawMoveOfAll(diceFor('moves of'), targets));
  if (groups.includes('memory') && can.fillMemory) {
    // Fill the memory only once, so that writes are accepted during most of the round.
    mixed.push(...drawFullMemory(diceFor('memory in'), targets).slice(0, 1));
  }
  // Few calls complete under load, so beside other groups only every third round has it.
  if (groups.includes('busy') && (groups.length === 1 || round % 3 === 2))
    mixed.push(...drawBusyNodes(diceFor('load in'), targets));
  // Only every other round has a reinstall, since no other disk may be lost in such a round.
  if (!groups.includes('member') || !can.reinstall || round % 2 === 1) return mixed;
  const node = diceFor('reinstall in').pick(targets.nodes);
  const atMs = REINSTALL_HEAD_START_MS;
  const later = mixed.filter((fault) => fault.atMs > atMs + REINSTALL_HEAD_START_MS / 2);
  return [{ type: 'reinstall', atMs, forMs: 0, node }, ...later];
}

/** Turns the deletion of a journal into a flipped bit. */
function withJournal(fault: Fault): Fault {
  return fault.type === 'damage' && fault.how === 'journal' ? { ...fault, how: 'bitFlip' } : fault;
}

/** Turns about half of the disk damage faults into a deletion of the whole journal. */
function withoutJournal(fault: Fault): Fault {
  return fault.type === 'damage' && fault.forMs % 2 === 1 ? { ...fault, how: 'journal' } : fault;
}

function asKill(fault: Fault): Fault {
  return fault.type === 'crash' || fault.type === 'powerLoss' ? { ...fault, isKill: true } : fault;
}
