/** Bugs that end a session or a lock-delay early, or let a client rely on a session too long. */
import type { Mutant } from './mutant.ts';

const LEASES = 'src/registry/leader/leases.js';
const CLIENT_SESSION = 'src/client/sessions/client-session.js';

export const ttlMutants: readonly Mutant[] = [
  {
    id: 'short-lease',
    breaks: 'the leader renews sessions for half of their TTL',
    foundBy: 'session-ttl',
    file: LEASES,
    text: 'time + lease.ttlMs);',
    replacement: 'time + lease.ttlMs / 2);',
  },
  {
    id: 'lease-tenth',
    breaks: 'the leader renews sessions for nine tenths of their TTL',
    foundBy: 'session-ttl',
    file: LEASES,
    text: 'time + lease.ttlMs);',
    replacement: 'time + lease.ttlMs * 0.9);',
    workload: 'renewals',
  },
  {
    id: 'lease-opened',
    breaks: 'a session begins with three quarters of its TTL',
    foundBy: 'lock',
    file: LEASES,
    text: 'const deadline = time + ttlMs;',
    replacement: 'const deadline = time + ttlMs * 0.75;',
    workload: 'renewals',
  },
  {
    id: 'lease-from-response',
    breaks: 'a client counts the TTL from the response to a renewal, not from its request',
    foundBy: 'lock',
    file: CLIENT_SESSION,
    text: 'this.#confirmed(sentAtMs);',
    replacement: 'this.#confirmed(this.#calls.environment.now());',
    workload: 'renewals',
  },
  {
    id: 'short-delay',
    breaks: 'a lock passes on after half of its lock-delay',
    foundBy: 'lock',
    file: 'src/registry/commands/session-cleanup.js',
    text: '.terms.delayMs;',
    replacement: '.terms.delayMs / 2;',
    workload: 'renewals',
  },
];
