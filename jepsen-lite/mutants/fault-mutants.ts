/**
 * Mutants that disable a fault of the simulation. They cause no violation, so they are detected by
 * a coverage counter (a *situation*) that stays at zero.
 */
import type { Mutant } from './mutant.ts';

const NETWORK = 'jepsen-lite/simulation/network.js';
const DISK = 'jepsen-lite/simulation/disk.js';
const INJECTOR = 'jepsen-lite/simulation/injector.js';

/**
 * Builds a mutant that disables a fault. `name` is the coverage counter that the fault should
 * raise.
 */
function idleFault(name: string, mutant: Omit<Mutant, 'noticedBy'>): Mutant {
  return { ...mutant, noticedBy: { type: 'situation', name } };
}

export const faultMutants: readonly Mutant[] = [
  idleFault('messageCut', {
    id: 'partition',
    breaks: 'a partition blocks no message',
    file: NETWORK,
    text: 'this.#cuts.set(link, (this.#cuts.get(link) ?? 0) + 1);',
    replacement: 'void link;',
  }),
  idleFault('messageLost', {
    id: 'loss',
    breaks: 'no message is lost',
    file: NETWORK,
    text: 'if (loss > 0 && random() < loss) {',
    replacement: 'if (loss > 1) {',
  }),
  idleFault('messageRepeated', {
    id: 'duplicate',
    breaks: 'no message is duplicated',
    file: NETWORK,
    text: 'if (duplicate > 0 && random() < duplicate) {',
    replacement: 'if (duplicate > 1) {',
  }),
  idleFault('frameRefused', {
    id: 'corrupt',
    breaks: 'no frame is damaged',
    file: NETWORK,
    text: 'const isDamaged = corrupt > 0 && random() < corrupt;',
    replacement: 'const isDamaged = false;',
  }),
  idleFault('tornTail', {
    id: 'torn',
    breaks: 'no write is torn by a crash',
    file: DISK,
    text: 'this.tornTail = true;',
    replacement: '',
  }),
  idleFault('writeFailed', {
    id: 'disk-error',
    breaks: 'a failing disk accepts every write',
    file: 'jepsen-lite/simulation/medium.js',
    text: 'const { fault } = this.#disk;',
    replacement: 'const fault = undefined;',
  }),
  idleFault('damageFound', {
    id: 'bit-flip',
    breaks: 'no stored data is damaged',
    file: DISK,
    text: 'value.put(flipped);',
    replacement: '',
    also: [
      {
        file: DISK,
        text: 'if (!this.misdirectNext)',
        replacement: 'if (true)',
      },
    ],
  }),
  idleFault('journalLossFound', {
    id: 'journal',
    breaks: 'no store loses its journal',
    file: DISK,
    text: 'if (!this.#needsJournal)',
    replacement: 'if (true)',
  }),
  idleFault('processPaused', {
    id: 'pause',
    breaks: 'no process is paused',
    file: INJECTOR,
    text: 'node.incarnation.pause(untilMs, fault.asleep === true);',
    replacement: '',
  }),
  idleFault('clientCut', {
    id: 'client-cut',
    breaks: 'no client connection breaks',
    file: 'jepsen-lite/simulation/client-network.js',
    text: 'for (const connection of target.connections) {',
    replacement: 'for (const connection of []) {',
    also: [
      {
        file: 'jepsen-lite/simulation/client-network.js',
        text: 'for (const connection of connections) {',
        replacement: 'for (const connection of []) {',
      },
    ],
  }),
  idleFault('certificateRenewed', {
    id: 'certificate',
    breaks: 'no certificate is renewed',
    file: INJECTOR,
    text: 'return this.#operator.renewCertificate(host);',
    replacement: 'return { targets: [] };',
    extras: ['certificates'],
  }),
  idleFault('membershipChanged', {
    id: 'membership',
    breaks: 'no membership changes',
    file: INJECTOR,
    text: 'return this.#operator.members.change(fault);',
    replacement: 'return { targets: [] };',
    // A host that moves here from the other cluster would also change the membership.
    also: [
      {
        file: 'jepsen-lite/simulation/neighbour.js',
        text: 'return this.#admit(moved);',
        replacement: 'return { targets: [] };',
      },
    ],
  }),
  idleFault('leadershipTransferred', {
    id: 'transfer',
    breaks: 'leadership is never transferred',
    file: INJECTOR,
    text: 'return this.#operator.members.transfer(fault.to);',
    replacement: 'return { targets: [] };',
  }),
  idleFault('levelRaisedByHand', {
    id: 'raise-level',
    breaks: 'no operator raises the cluster level',
    file: INJECTOR,
    text: 'return this.#operator.releases.raiseLevel();',
    replacement: 'return { targets: [] };',
  }),
  idleFault('leaderLostWhileApplying', {
    id: 'slow-applying',
    breaks: 'no node is slow to apply its log',
    file: 'jepsen-lite/simulation/process-clock.js',
    text: 'return this.#world.now < this.#slowApplying.untilMs;',
    replacement: 'return false;',
    nodes: 3,
    extras: ['slowApplying'],
  }),
];
