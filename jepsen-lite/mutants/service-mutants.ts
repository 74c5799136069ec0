/** Bugs that clients see: in reads, results, locks, expiry and watches. */
import type { Mutant } from './mutant.ts';

const READS = 'src/raft/reads.js';
const PAIR_IS_QUORUM = 'id === from ? 1 : 0)) === 1';
const SESSION_CLOCK = 'src/client/time/session-clock.js';

export const serviceMutants: readonly Mutant[] = [
  {
    id: '17',
    breaks: 'a leader serves reads without confirming with a majority that it is still the leader',
    foundBy: 'read-fresh',
    file: READS,
    text: 'id === core.id ? role.rounds.round : (role.progress.get(id)?.ackedRound ?? 0)',
    replacement: 'role.rounds.round + 0 * id.length',
    explored: { timeouts: 1, reads: 1 },
  },
  {
    id: '18',
    breaks: 'a leader serves reads before it has committed an entry of its term',
    foundBy: 'read-fresh',
    file: READS,
    text: 'if (termHasCommitted(core, role))\n        role.reads.fresh.push(read);',
    replacement: 'if (role.rounds.round >= 0)\n        role.reads.fresh.push(read);',
    explored: { timeouts: 1, commands: 1, reads: 1 },
  },
  {
    id: 'read-learner',
    breaks: 'the request of a learner or a removed node confirms its read, as if it were a voter',
    foundBy: 'read-fresh',
    file: READS,
    text: PAIR_IS_QUORUM,
    replacement: `${PAIR_IS_QUORUM} || !voters.includes(from)`,
    workload: 'register',
    explored: { nodes: 4, timeouts: 1, reads: 1, changes: 1, cuts: 1 },
  },
  {
    id: 'read-five',
    breaks: "a voter's request confirms its read although there are five voters",
    foundBy: 'read-fresh',
    file: READS,
    text: PAIR_IS_QUORUM,
    replacement: `${PAIR_IS_QUORUM} || voters.includes(from)`,
    workload: 'register',
    nodes: 5,
    explored: { nodes: 5, timeouts: 1, reads: 1, cuts: 1, losses: 1 },
  },
  {
    id: 'read-early',
    breaks: "a voter's request confirms its read before an entry of the term is committed",
    foundBy: 'read-fresh',
    file: READS,
    text: 'if (termHasCommitted(core, role))',
    replacement: 'if (termHasCommitted(core, role) || confirmsItself(core, read))',
    workload: 'register',
    nodes: 3,
    explored: { timeouts: 1, commands: 1, reads: 1 },
  },
  {
    id: '19',
    breaks: "a leader's lease starts when the response arrives, not when the heartbeat was sent",
    foundBy: 'read-fresh',
    file: READS,
    text: 'progress.ackedRoundTick = role.rounds.tickOf(round);',
    replacement: 'progress.ackedRoundTick = core.tickCount;',
    workload: 'lease',
  },
  {
    id: 'sleep-lease',
    breaks: 'a leader trusts its lease after its host was suspended, since its clock stopped',
    foundBy: 'read-fresh',
    file: 'src/system/machine-clock.js',
    text: 'this.#asleepMs += sleptMs;',
    replacement: 'void sleptMs;',
    workload: 'lease',
  },
  {
    id: 'sleep-lock',
    breaks: 'a client trusts its locks after its host was suspended, since its clock stopped',
    foundBy: 'lock',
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
    breaks:
      'a jump in uptime without one in the wall clock counts as a suspend, and ends live sessions',
    foundBy: 'sessions',
    file: 'src/system/machine-clock.js',
    text: 'const sleptMs = Math.min(uptimeStepMs, wallStepMs);',
    replacement: 'const sleptMs = uptimeStepMs;',
    workload: 'lock',
  },
  {
    id: 'lost-delay',
    breaks: 'a lock holder that lost its session closes it, which skips the lock delay',
    foundBy: 'lock',
    file: 'src/client/time/session-clock.js',
    text: 'return this.#left.has(id);',
    replacement: 'return false;',
    workload: 'lock',
  },
  {
    id: '23',
    breaks: 'snapshots omit the cached results that deduplicate retries',
    foundBy: 'state-equal',
    file: 'src/registry/snapshot/snapshot-writer.js',
    text: 'for (const [sequence, result] of window.results()) {',
    replacement: 'for (const [sequence, result] of []) {',
  },
  {
    id: '27',
    breaks: 'fencing tokens come from a node-local counter, not from the log',
    foundBy: 'state-equal',
    file: 'src/registry/store/lock-queue.js',
    text: 'return { session, token: entry.latest.createRevision, entry, terms };',
    replacement:
      'globalThis.lockTokens = (globalThis.lockTokens ?? 0) + 1;\n' +
      '    return { session, token: globalThis.lockTokens, entry, terms };',
  },
  {
    id: '28',
    breaks: 'an unlock does not check its fencing token',
    foundBy: 'lock',
    file: 'src/registry/commands/locks.js',
    text: 'if (queueEntry?.token !== token) {',
    replacement: 'if (queueEntry === undefined) {',
  },
  {
    id: '29',
    breaks: "TTLs expire by each node's own clock, not by the time in the log",
    foundBy: 'state-equal',
    file: 'src/registry/apply.js',
    text: 'store.time = Math.max(store.time, Math.floor(time));',
    replacement: 'store.time = Math.max(store.time, Date.now());',
  },
  {
    id: '30',
    breaks: 'a watch resumes at the last revision that it received, not at the next',
    foundBy: 'watch',
    file: 'src/client/watches/watch-stream.js',
    text: 'this.#next = revision.revision + 1;',
    replacement: 'this.#next = revision.revision;',
  },
  {
    id: '30b',
    breaks: 'a watch that begins at a compacted revision skips the gap silently',
    foundBy: 'watch',
    file: 'src/registry/event-feed.js',
    text:
      'if (from <= compactRevision)\n' +
      "            return { type: 'compacted', compactRevision };",
    replacement: 'if (from <= compactRevision)\n            from = compactRevision + 1;',
  },
  {
    id: '39',
    breaks: 'later reads are confirmed by responses to the heartbeat round of an earlier read',
    foundBy: 'read-fresh',
    file: READS,
    text: 'const round = role.rounds.begin(core.tickCount);',
    replacement: 'const round = (role.readRound ??= role.rounds.begin(core.tickCount));',
    explored: { timeouts: 1, reads: 2 },
  },
  {
    id: '40',
    breaks: 'responses to forwarded requests go to the wrong callers',
    foundBy: 'register',
    file: 'src/node/calls/forward-sender.js',
    text: 'for (const { slot, result: reply } of this.#decode(response.from, result.payload)) {',
    replacement:
      'const responses = this.#decode(response.from, result.payload);\n' +
      '        for (const [at, { slot }] of responses.entries()) {\n' +
      '            const { result: reply } = responses.at(-1 - at);',
  },
  {
    id: '41',
    breaks: 'a client that stops waiting for a lock stays in the queue',
    foundBy: 'lock',
    file: 'src/client/locks/locks.js',
    text: 'await cleanup.release(this.place(token));',
    replacement: ';',
    workload: 'lock',
  },
  {
    id: '52',
    breaks: 'a read waits for responses from all voters, not from a majority',
    foundBy: 'liveness',
    file: READS,
    text: 'const confirmed = quorumValue(voters, outgoing, (id) =>',
    replacement:
      'const confirmed = ((all, _none, of) => Math.min(...all.map(of)))(voters, outgoing, (id) =>',
    explored: { reads: 1, cuts: 1 },
  },
  {
    id: '53',
    breaks: 'a watch that resumes at another node receives nothing more, and no error',
    foundBy: 'convergence',
    file: 'src/client/watches/watch-stream.js',
    text: 'for (const revision of revisions) {',
    replacement: 'for (const revision of this.#attachCount > 1 ? [] : revisions) {',
    workload: 'watch',
  },
  {
    id: '60',
    breaks: 'a node checks a lock queue entry before it has applied the command that created it',
    foundBy: 'workload',
    file: 'src/server/requests/lock-grants.js',
    text: 'if (place.token > this.#registry.revision)\n            return false;',
    replacement: '',
    workload: 'lock',
  },
  {
    id: '61',
    breaks: "a put without a TTL keeps the key's previous TTL",
    foundBy: 'watch',
    file: 'src/registry/commands/keys.js',
    text: 'ttlMs === 0 ? undefined :',
    replacement: 'ttlMs === 0 ? store.find(key)?.live?.expiresAt :',
    workload: 'watch',
  },
  {
    id: '62',
    breaks: 'a forwarded request whose outcome is unknown is sent again',
    foundBy: 'exactly-once',
    file: 'src/node/calls/forward-sender.js',
    text: "const notTaken = type === 'error' && reply.error.outcome === 'not-applied';",
    replacement: "const notTaken = type === 'error';",
    workload: 'commands',
  },
  {
    id: 'resend',
    breaks: 'a forwarded request is sent again after the connection to the leader broke',
    foundBy: 'exactly-once',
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
    foundBy: 'map',
    file: 'src/client/maps/map-handle.js',
    text: "this.#replica.applyAhead({ type: 'put', key, revision, entry });",
    replacement: 'void entry;',
    workload: 'maps',
  },
  {
    id: '63',
    breaks: 'a duplicate of a forwarded request is accepted again',
    foundBy: 'exactly-once',
    file: 'src/node/calls/forward-receiver.js',
    text: 'if (requestId <= taken.through || taken.ids.has(requestId))',
    replacement: 'if (requestId <= taken.through)',
    workload: 'commands',
  },
  {
    id: '64',
    breaks: 'a caller gets the result of the entry that replaced its own',
    foundBy: 'acknowledged-in-log',
    file: 'src/node/calls/proposals.js',
    text: 'if (run.term !== term)',
    replacement: 'if (term === 0)',
  },
];
