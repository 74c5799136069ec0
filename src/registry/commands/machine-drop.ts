/** Removes a state machine of users, for ever. */
import type { Act, CommandOf } from '../execution-context.ts';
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
import { refuseUnlessInForce } from './machines.ts';

/**
 * The machine's name is taken for ever. Otherwise the log could use another machine under it, and a
 * replica that is behind would need the code of both.
 */
export function dropMachine(act: Act, { machine }: CommandOf<'dropMachine'>): Progress {
  const { state } = act;
  const refusal = refuseUnlessInForce(state, machine);
  if (refusal !== undefined) return refusal;
  return after(drop(act, machine), () => ({ type: 'done', revision: state.commit() }));
}

function prefixesOf(machine: ByteString): readonly ByteString[] {
  return [eventsKey, timerKey, datedTimerKey, deadLetterKey].map((keyOf) => keyOf(machine, ''));
}

/** Keys that the machine has written among those of users stay. */
function* drop({ state, node }: Act, machine: ByteString): Steps<void> {
  const { guests, store } = state;
  // First, because history shows the first changes of a revision with very many.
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
  guests.known.get(machine)?.drop();
  guests.digests.reset(machine);
  guests.dropped = new Set([...guests.dropped, machine]);
  const versions = new Map(guests.inForce.versions);
  versions.delete(machine);
  useMachines(state, { ...guests.inForce, versions });
}
