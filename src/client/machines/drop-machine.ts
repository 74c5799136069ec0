import { HoldfastError, utf8ToByteString } from '../../base/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { MemberCalls } from '../link/member-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

const ASK_AGAIN_MS = 20;
/** Timeout of a status request. A member that takes longer counts as unreachable. */
const STATUS_MS = 1_000;

/** See `Registry.dropMachine`. */
export async function dropMachine(
  calls: RegistryCalls,
  members: MemberCalls,
  name: string,
  options: CallOptions | undefined,
): Promise<void> {
  if (typeof name !== 'string') {
    const text = `dropMachine takes the name of a state machine, not ${typeof name}`;
    throw new HoldfastError('invalid-argument', text);
  }
  const command = { type: 'dropMachine', machine: utf8ToByteString(name) } as const;
  const deadline = calls.deadline(options, 'call');
  await calls.propose(command, undefined, deadline, false);
  // Ignore errors from here on: the drop was applied, and a rejection would suggest that it was
  // not.
  const all = await members.members(deadline).catch(() => []);
  await Promise.allSettled(all.map(({ id }) => untilSaved(members, id, name, deadline)));
}

/**
 * Waits until a member has saved a snapshot without the dropped machine. Rejects if the member does
 * not respond.
 */
async function untilSaved(
  members: MemberCalls,
  id: string,
  name: string,
  deadline: CallDeadline,
): Promise<void> {
  const { environment } = members;
  while (deadline.hasTimeLeft()) {
    const { droppedMachines = [] } = await members.status(id, deadline.atMost(STATUS_MS));
    if (droppedMachines.some((one) => one.name === name && !one.isNeeded)) return;
    await new Promise<void>((resolve) => environment.setTimer(ASK_AGAIN_MS, resolve));
  }
}
