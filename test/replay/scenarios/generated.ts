/** Seeded random commands on few keys and sessions, for interactions that no script foresees. */
import * as fc from 'fast-check';
import { ROOT } from '../../../src/registry/index.ts';
import { anyStep } from '../../registry/generate.ts';
import { grant, putRole, setGuest } from '../commands.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { addUser } from './permissions.ts';

const STEPS = 400;

/** The generator names sessions by small ids, so each section opens some before anything else. */
function openSessions(log: Recorder): void {
  for (let i = 0; i < 4; i++) log.session();
}

async function writeSteps(
  log: Recorder,
  seed: number,
  logins: readonly number[] = [],
): Promise<void> {
  const steps = await fc.sample(fc.noBias(anyStep), { seed, numRuns: STEPS });
  for (let first = 0; first < STEPS; first += 50) {
    log.withoutCheckpoints(() => {
      for (const [i, { header, command, advanceMs }] of steps.slice(first, first + 50).entries()) {
        // Low limits would reject most of the commands that follow.
        if (command.type === 'setLimits' || !log.has(command)) continue;
        log.time += advanceMs;
        const login = logins[i % logins.length];
        log.send(command, login === undefined ? header : { ...header, login });
      }
    });
  }
}

async function unrestricted(log: Recorder): Promise<void> {
  openSessions(log);
  await writeSteps(log, log.level);
}

/** Guests, which own the first sessions, and a user take turns. Each lacks some permissions. */
async function restricted(log: Recorder): Promise<void> {
  openSessions(log);
  const kinds = ['keys', 'maps', 'tables'] as const;
  const [guest, role] = (['write', 'read'] as const).map((verb) => {
    const grants = kinds.flatMap((kind) => [
      grant({ start: '', end: 'b' }, { kind }),
      grant({ start: 'b', end: undefined }, { kind, verbs: [verb] }),
    ]);
    return log.expect('rights', putRole(verb, { grants })).id;
  });
  const [, login] = addUser(log, 'u', [role!]);
  addUser(log, 'admin', [ROOT.id]);
  log.expect('rights', setGuest([guest!]));
  await writeSteps(log, 100 + log.level, [0, 0, login]);
}

export const GENERATED: readonly Scenario[] = [
  { name: 'random commands', since: 1, write: unrestricted },
  { name: 'random commands with permissions', since: 3, write: restricted },
];
