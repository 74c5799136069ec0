/** Permanently removes a hosted state machine. */
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import {
  datedTimerKey,
  deadLetterKey,
  droppedKey,
  eventOrderKey,
  eventsKey,
  timerKey,
} from '../schema/reserved-keys.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';
import { after, type Progress, type Steps } from '../steps.ts';
import { liveWithPrefix } from './live-keys.ts';
import { useMachines } from './machine-versions.ts';
import { checkActive } from './machines.ts';

/**
 * Drops a machine. Its name can never be reused: otherwise the log could refer to two machines by
 * one name, and a lagging replica would need the code of both.
 */
export function dropMachine(
  context: ExecutionContext,
  { machine }: CommandOf<'dropMachine'>,
): Progress {
  const { state } = context;
  const rejection = checkActive(state, machine);
  if (rejection !== undefined) return rejection;
  return after(drop(context, machine), () => ({ type: 'done', revision: state.commit() }));
}

function prefixesOf(machine: ByteString): readonly ByteString[] {
  return [eventsKey, timerKey, datedTimerKey, deadLetterKey].map((keyOf) => keyOf(machine, ''));
}

/**
 * Removes the machine's state, events, timers and dead letters. Ordinary keys that it wrote stay.
 */
function* drop({ state, node }: ExecutionContext, machine: ByteString): Steps<void> {
  const { machines, store } = state;
  // Written first, because history listings show only the first changes of a very large revision.
  const key = droppedKey(machine);
  store.put({ key, stored: 'dropped', session: NO_SESSION, expiresAt: undefined, node });
  for (const prefix of prefixesOf(machine)) {
    for (const entry of yield* liveWithPrefix(store, prefix)) {
      store.remove(entry, 'request', node);
      yield;
    }
  }
  const order = store.find(eventOrderKey(machine));
  if (order?.live !== undefined) store.remove(order, 'request', node);
  machines.known.get(machine)?.drop();
  machines.digests.reset(machine);
  machines.dropped = new Set([...machines.dropped, machine]);
  const versions = new Map(machines.inForce.versions);
  versions.delete(machine);
  useMachines(state, { ...machines.inForce, versions });
}
