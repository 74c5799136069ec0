/** Bugs that clients see: in reads, results, locks, expiry and watches. */
import type { Mutant } from './mutant.ts';

const READS = 'src/raft/reads.js';
const SESSION_CLOCK = 'src/client/time/session-clock.js';

export const serviceMutants: readonly Mutant[] = [
  {
    id: '17',
    breaks: 'a leader answers reads without asking a majority whether it still leads',
    file: READS,
    text: 'id === core.id ? role.rounds.round : (role.progress.get(id)?.ackedRound ?? 0)',
    replacement: 'role.rounds.round + 0 * id.length',
    explored: { timeouts: 1, reads: 1 },
  },
  {
    id: '18',
    breaks: 'a leader answers reads before it has committed an entry of its term',
    file: READS,
    text: 'if (termHasCommitted(core, role))\n        role.reads.fresh.push(read);',
    replacement: 'if (role.rounds.round >= 0)\n        role.reads.fresh.push(read);',
    explored: { timeouts: 1, commands: 1, reads: 1 },
  },
  {
    id: '19',
    breaks: 'a lease is counted from the response, not from the sending',
    file: READS,
    text: 'progress.ackedRoundTick = role.rounds.tickOf(round);',
    replacement: 'progress.ackedRoundTick = core.tickCount;',
    workload: 'lease',
  },
  {
    id: 'sleep-lease',
    breaks: 'a leader that slept trusts its lease, since its clock stood still',
    file: 'src/system/machine-clock.js',
    text: 'this.#asleepMs += sleptMs;',
    replacement: 'void sleptMs;',
    workload: 'lease',
  },
  {
    id: 'sleep-lock',
    breaks: 'a client that slept believes in its locks, since its clock stood still',
    file: SESSION_CLOCK,
    // The simulated environment also has the monotonic clock of the platform.
    text: 'const now = this.environment.now();',
    replacement: 'const now = this.environment.monotonic() + this.aheadMs;',
    also: [
      {
        file: SESSION_CLOCK,
        text: 'this.#leases.set(lease.id, lease);',
        replacement:
          'this.#leases.set(lease.id, lease);\n' +
          '        this.aheadMs = this.environment.now() - this.environment.monotonic();',
      },
    ],
    workload: 'lock',
  },
  {
    id: 'uptime-leap',
    breaks: 'an uptime that leaps alone counts as a sleep, and ends live sessions',
    file: 'src/system/machine-clock.js',
    text: 'const sleptMs = Math.min(uptimeStepMs, wallStepMs);',
    replacement: 'const sleptMs = uptimeStepMs;',
    workload: 'lock',
  },
  {
    id: 'lost-delay',
    breaks: 'a holder that lost its session closes it, which skips the lock-delay',
    file: 'src/client/time/session-clock.js',
    text: 'return this.#left.has(id);',
    replacement: 'return false;',
    workload: 'lock',
  },
  {
    id: '23',
    breaks: 'snapshots leave out the answers that retries are recognised by',
    file: 'src/registry/snapshot/snapshot-writer.js',
    text: 'for (const [sequence, result] of window.results()) {',
    replacement: 'for (const [sequence, result] of []) {',
  },
  {
    id: '27',
    breaks: 'fencing tokens come from a counter of the node, not from the log',
    file: 'src/registry/store/lock-queue.js',
    text: 'return { session, token: entry.latest.createRevision, entry, terms };',
    replacement:
      'globalThis.lockTokens = (globalThis.lockTokens ?? 0) + 1;\n' +
      '    return { session, token: globalThis.lockTokens, entry, terms };',
  },
  {
    id: '28',
    breaks: 'a release does not look at the token it comes with',
    file: 'src/registry/commands/locks.js',
    text: 'if (place?.token !== token) {',
    replacement: 'if (place === undefined) {',
  },
  {
    id: '29',
    breaks: 'what is due expires by the clock of each node, not by that of the log',
    file: 'src/registry/apply.js',
    text: 'store.time = Math.max(store.time, Math.floor(time));',
    replacement: 'store.time = Math.max(store.time, Date.now());',
  },
  {
    id: '30',
    breaks: 'a watch goes on with the revision it has seen, not with the next',
    file: 'src/client/watches/watch-stream.js',
    text: 'this.#next = revision.revision + 1;',
    replacement: 'this.#next = revision.revision;',
  },
  {
    id: '30b',
    breaks: 'a watch that begins at a compacted revision skips the gap silently',
    file: 'src/registry/state-machine.js',
    text:
      'if (from <= compactRevision)\n' +
      "            return { type: 'compacted', compactRevision };",
    replacement: 'if (from <= compactRevision)\n            from = compactRevision + 1;',
  },
  {
    id: '39',
    breaks: 'later reads are confirmed by replies to the round of an earlier one',
    file: READS,
    text: 'const round = role.rounds.begin(core.tickCount);',
    replacement: 'const round = (role.readRound ??= role.rounds.begin(core.tickCount));',
    explored: { timeouts: 1, reads: 2 },
  },
  {
    id: '40',
    breaks: 'answers to forwarded requests are handed to each other’s callers',
    file: 'src/node/calls/forward-sender.js',
    text: 'for (const { slot, result: reply } of this.#decode(response.from, result.payload)) {',
    replacement:
      'const responses = this.#decode(response.from, result.payload);\n' +
      '        for (const [at, { slot }] of responses.entries()) {\n' +
      '            const { result: reply } = responses.at(-1 - at);',
  },
  {
    id: '41',
    breaks: 'a client that gives up waiting for a lock leaves its place in the queue',
    file: 'src/client/locks/locks.js',
    text: 'claim.leaveAfter(() => this.persistently(() => this.#leave(place)));',
    replacement: 'claim.leaveAfter(() => Promise.resolve());',
    workload: 'lock',
  },
  {
    id: '52',
    breaks: 'a read waits for replies of all voters, not of a majority',
    file: READS,
    text: 'const confirmed = quorumValue(voters, outgoing, (id) =>',
    replacement:
      'const confirmed = ((all, _none, of) => Math.min(...all.map(of)))(voters, outgoing, (id) =>',
    explored: { reads: 1, cuts: 1 },
  },
  {
    id: '53',
    breaks: 'a watch that resumes at another node receives nothing more, and no error',
    file: 'src/client/watches/watch-stream.js',
    text: 'for (const revision of decodeEvents(payload)) {',
    replacement: 'for (const revision of this.#placement > 1 ? [] : decodeEvents(payload)) {',
    workload: 'watch',
  },
  {
    id: '60',
    breaks: 'a node judges a place in a lock’s queue that it has not applied yet',
    file: 'src/server/requests/lock-grants.js',
    text: 'if (place.token > this.#registry.revision)\n            return false;',
    replacement: '',
    workload: 'lock',
  },
  {
    id: '61',
    breaks: 'a put without a TTL keeps the one the key had',
    file: 'src/registry/commands/keys.js',
    text: 'expiresAt: ttlMs === 0 ? undefined : store.time + ttlMs,',
    replacement: 'expiresAt: ttlMs === 0 ? store.find(key)?.live?.expiresAt : store.time + ttlMs,',
    workload: 'watch',
  },
  {
    id: '62',
    breaks: 'forwarded work of unknown outcome is sent again',
    file: 'src/node/calls/forward-sender.js',
    text: "const notTaken = type === 'error' && reply.error.outcome === 'not-applied';",
    replacement: "const notTaken = type === 'error';",
    workload: 'commands',
  },
  {
    id: 'resend',
    breaks: 'forwarded work is sent again after the connection to the leader broke',
    file: 'src/node/calls/forward-sender.js',
    text: 'if (outstanding.to !== peer)\n                continue;\n',
    replacement:
      'if (outstanding.to !== peer)\n                continue;\n' +
      '            const { kind, waiters } = outstanding;\n' +
      '            this.#remove(requestId, outstanding);\n' +
      '            this.#options.retry(kind, waiters.filter((one) => one !== undefined));\n' +
      '            continue;\n',
    workload: 'commands',
  },
  {
    id: 'map-own-write',
    breaks: 'a client does not see its own write in its copy of a map',
    file: 'src/client/maps/map-handle.js',
    text: "this.#replica.applyAhead({ type: 'put', key, revision, entry });",
    replacement: 'void entry;',
    workload: 'maps',
  },
  {
    id: '63',
    breaks: 'a forwarded request that comes twice is taken twice',
    file: 'src/node/calls/forward-receiver.js',
    text: 'if (requestId <= taken.through || taken.ids.has(requestId))',
    replacement: 'if (requestId <= taken.through)',
    workload: 'commands',
  },
  {
    id: '64',
    breaks: 'a caller is given the answer to the entry that took the place of its own',
    file: 'src/node/calls/proposals.js',
    text: 'if (run.term !== term)',
    replacement: 'if (term === 0)',
  },
];
