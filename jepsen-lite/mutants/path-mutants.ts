/** Bugs that repeat a write whose outcome is unknown, or report it as not applied. */
import type { Mutant } from './mutant.ts';

const CALLS = 'src/client/calls/registry-calls.js';
const PENDING_CALL = 'src/client/link/pending-call.js';
const MAY_REPEAT = "(error.outcome === 'not-applied' || this.call.repeatable)";
const IS_REPEATABLE = 'repeatable: repeatable || prepared.sequence > 0';

export const pathMutants: readonly Mutant[] = [
  {
    id: 'repeated-call',
    breaks: 'a client repeats calls that must not be repeated',
    foundBy: 'set',
    file: PENDING_CALL,
    text: MAY_REPEAT,
    replacement: 'true',
  },
  {
    id: 'repeated-embedded',
    breaks: 'an embedded node repeats a write whose outcome is unknown',
    foundBy: 'set',
    file: 'src/client/link/retrying-link.js',
    text: 'new PendingCall(call,',
    replacement:
      'new PendingCall(this.#options.silenceMs === 0 ? { ...call, repeatable: true } : call,',
    workload: 'write-paths',
    nodes: 3,
  },
  {
    id: 'repeated-foreign',
    breaks: "a write in another client's session is repeated, although it has no number",
    foundBy: 'set',
    file: CALLS,
    text: IS_REPEATABLE,
    replacement: 'repeatable: repeatable || prepared.session.session > 0',
    workload: 'write-paths',
  },
  {
    id: 'repeated-txn',
    breaks: 'a transaction without a number is repeated',
    foundBy: 'set',
    file: CALLS,
    text: IS_REPEATABLE,
    replacement: `${IS_REPEATABLE} || prepared.command.type === 'txn'`,
    workload: 'write-paths',
  },
  {
    id: 'repeated-job',
    breaks: 'the addition of a job is repeated without a number',
    foundBy: 'set',
    file: CALLS,
    text: IS_REPEATABLE,
    replacement: `${IS_REPEATABLE} || prepared.command.type === 'machine'`,
    workload: 'write-paths',
  },
  {
    id: 'repeated-machine',
    breaks: "a command of a user's state machine is repeated without a number",
    foundBy: 'set',
    file: CALLS,
    text: IS_REPEATABLE,
    replacement: `${IS_REPEATABLE} || prepared.command.machine === 'paths'`,
    workload: 'machine-paths',
  },
  {
    id: 'repeated-etcd',
    breaks: "etcd's gateway repeats a write whose outcome is unknown",
    foundBy: 'set',
    file: 'src/gateways/etcd/node/node-calls.js',
    text: 'const waitMs = error.fields?.retryAfterMs;',
    replacement: "const waitMs = error.outcome === 'unknown' ? 1 : error.fields?.retryAfterMs;",
    workload: 'write-paths',
    nodes: 3,
  },
  {
    id: 'doubt-expired',
    breaks: 'a retry that finds its session expired counts as not applied, and moves to a new one',
    foundBy: 'set',
    file: CALLS,
    text: "wasInDoubt && !isCached ? 'unknown' : 'not-applied'",
    replacement: "'not-applied'",
    workload: 'write-paths',
  },
  {
    id: 'doubt-lost',
    breaks: 'a write whose connection was lost fails as not applied',
    foundBy: 'set',
    file: PENDING_CALL,
    text: "this.inDoubt ? 'unknown' : 'not-applied'",
    replacement: "this.inDoubt && error.code !== 'connection-lost' ? 'unknown' : 'not-applied'",
    workload: 'write-paths',
  },
];
