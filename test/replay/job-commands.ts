/** Short ways to write the commands of jobs in scenarios. */
import assert from 'node:assert/strict';
import { decodeQueryResponse, encodeQuery, JOBS } from '../../src/registry/index.ts';
import type { JobClaims, JobDetails, MachineCommand, SessionId } from '../../src/registry/index.ts';
import { DATE } from './commands.ts';
import type { Recorder, Sender } from './recorder.ts';

export const POLICY = { attempts: 3, lostRuns: 2, lostDelayMs: 7000 };
export const RULE = { cron: '* * * * *', timeZone: 'UTC', missed: 'once', overlap: 'allow' };

/** A string is taken as JSON, and other content is encoded. */
export function request(content: unknown): MachineCommand {
  const json = typeof content === 'string' ? content : JSON.stringify(content);
  return { type: 'machine', machine: JOBS, needs: 1, body: Buffer.from(json) };
}

export function add(more: object = {}): MachineCommand {
  return request({ type: 'add', queue: 'q', data: '1', ...more });
}

/** The worker of session N runs on the node `nN`. */
export function sync(session: SessionId, more: object = {}): MachineCommand {
  const worker = { label: 'w', node: `n${session}`, since: session };
  return request({ type: 'sync', worker, ended: [], wants: [], ...more });
}

export function want(more: object = {}): object {
  return { queue: 'q', count: 10, policy: POLICY, ...more };
}

/** The field `wants` that declares a schedule. */
export function scheduled(rule: object = {}, more: object = {}): object {
  return { count: 0, policy: { ...POLICY, rule: { ...RULE, ...rule } }, ...more };
}

export function sweep(missing: readonly unknown[] = [], needed: unknown = []): MachineCommand {
  return request({ type: 'sweep', missing, needed });
}

const parse = (payload: Uint8Array): unknown => JSON.parse(Buffer.from(payload).toString());

/** Sends a command that must be accepted, and returns its result. */
export function run(log: Recorder, command: MachineCommand, sender?: Sender): unknown {
  return parse(log.expect('machine', command, sender).payload);
}

/** Adds a job, and returns its id. */
export function added(log: Recorder, more: object = {}): string {
  return (run(log, add(more)) as { id: string }).id;
}

/** Returns the jobs of the queue `q`. This writes no entry. */
export function listed(log: Recorder): readonly JobDetails[] {
  const query = encodeQuery(request({ type: 'list', queue: 'q', limit: 1000 }));
  const response = decodeQueryResponse(log.query(query));
  assert.equal(response.type, 'machine');
  return (parse(response.payload) as { jobs: JobDetails[] }).jobs;
}

/** By session, the last policy that a scenario has named. Another one would replace it. */
const policies = new Map<SessionId, object>();

export function claim(log: Recorder, session: SessionId, more: object = {}): JobClaims {
  const { policy = policies.get(session) ?? POLICY } = more as { policy?: object };
  policies.set(session, policy);
  const wants = [want({ ...more, policy })];
  return (run(log, sync(session, { wants }), session) as JobClaims[])[0]!;
}

/** Reports the same end for all these runs. `how` is the outcome, with a delay and an error. */
export function end(
  log: Recorder,
  session: SessionId,
  { runs }: JobClaims,
  ...how: unknown[]
): void {
  log.send(sync(session, { ended: runs.map(([id, token]) => [id, token, ...how]) }), session);
}

/** Sets the leader's clock to `DATE`, and opens two sessions. */
export function begin(log: Recorder): [SessionId, SessionId] {
  policies.clear();
  log.note(DATE);
  return [log.session(), log.session()];
}

/** Ends a session, and lets the leader remove its worker. */
export function lose(log: Recorder, session: SessionId, command: MachineCommand = sweep()): void {
  log.each([{ type: 'expireSessions', sessions: [session] }, command]);
}
