/** What the replicas and their outside client share. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineStateMachine, StateMap } from 'holdfast';

const CALL_EVERY_MS = 50;
const pem = (name) =>
  readFileSync(new URL(`../transport/fixtures/${name}`, import.meta.url), 'utf8');

export const trust = { ca: pem('cluster-ca.pem'), serverName: 'localhost' };
export const shared = { ...trust, cert: pem('cluster.pem'), key: pem('cluster.key') };

/** Counts the commands of each caller, so that a lost or doubled one shows in the next result. */
export const tally = defineStateMachine({
  name: 'tally',
  state: () => ({ counts: new StateMap() }),
  apply({ counts }, caller) {
    counts.set(caller, (counts.get(caller) ?? 0) + 1);
    return counts.get(caller);
  },
  query: ({ counts }) => Object.fromEntries(counts.entries()),
});

/** Writes and reads until the signal aborts. `report` gets each write, with its time or fault. */
export async function callSteadily(node, caller, signal, report) {
  const machine = node.machine(tally);
  for (let count = 1; !signal.aborted; count++) {
    try {
      const write = await timed(() => machine.propose(caller));
      const read = await timed(() => node.registry.get('absent'));
      const { result } = write.value;
      const fault = result === count ? undefined : `write ${count} was counted as ${result}`;
      report({ caller, count, ms: Math.max(write.ms, read.ms), fault });
    } catch (error) {
      report({ caller, fault: `${error.code}: ${error.message}` });
      return;
    }
    await sleep(CALL_EVERY_MS);
  }
}

async function timed(call) {
  const began = performance.now();
  return { value: await call(), ms: performance.now() - began };
}
