/** What `status` and `machine list` say about a state machine that needs attention. */
import type { StatusReport } from '../../client/index.ts';

type MachineReport = NonNullable<StatusReport['machines']>[number];
type Waiting = Pick<MachineReport, 'oldestEffectMs'>;

/**
 * A pending effect is reported after this long. The alert HoldfastEffectOld has the same threshold.
 */
const OLD_EFFECT_MS = 15 * 60_000;

export function isOld({ oldestEffectMs = 0 }: Waiting): boolean {
  return oldestEffectMs > OLD_EFFECT_MS;
}

/** How long the oldest effect has waited, such as `40s`, `17m` or `5h`. */
export function waitText({ oldestEffectMs = 0 }: Waiting): string {
  const seconds = Math.floor(oldestEffectMs / 1000);
  if (seconds < 120) return `${seconds}s`;
  return seconds < 7200 ? `${Math.floor(seconds / 60)}m` : `${Math.floor(seconds / 3600)}h`;
}

export function machineNote(machine: MachineReport): string {
  const {
    name,
    newest,
    waitsFor,
    effects,
    lacksHandler,
    deadLetters = 0,
    divergedAt = 0,
  } = machine;
  const notes = [
    divergedAt === 0
      ? ''
      : `machine ${name}: not served, because it diverged at log index ${divergedAt}: ` +
        'see docs/operators/runbooks/diverged-machine.md',
    waitsFor === '' ? '' : `machine ${name}, version ${newest}: ${waitsFor}`,
    lacksHandler
      ? `machine ${name}: no handler for the pending effects (${effects}): register a handler ` +
        "for these side effects with the state machine's `effects` method on every node"
      : '',
    isOld(machine)
      ? `machine ${name}: a side effect has waited for ${waitText(machine)} to be carried out: ` +
        `see \`holdfast machine effects ${name}\``
      : '',
    deadLetters === 0
      ? ''
      : `machine ${name}: dead letters (${deadLetters}), timers or side effects that failed: ` +
        `see \`holdfast machine dead-letters ${name}\``,
  ];
  return notes.filter((note) => note !== '').join('; ');
}
