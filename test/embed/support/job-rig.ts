/** The machine of jobs, with several workers whose sessions and nodes a test controls. */
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import { JobsMachine } from '../../../src/jobs/index.ts';
import type { EndedRun, JobClaims, JobPolicy } from '../../../src/registry/index.ts';
import type { JobsCall, QueueDetails, VoterView } from '../../../src/registry/index.ts';

export const POLICY: JobPolicy = { attempts: 10, lostRuns: 2, lostDelayMs: 30_000 };
export const RULE = {
  cron: '* * * * *',
  timeZone: 'UTC',
  missed: 'once',
  overlap: 'allow',
} as const;
const COMPLETE = { missing: [], needed: [] };

/** The worker of session N runs on the node `nN`. */
export class Rig {
  machine: JobsMachine = new JobsMachine();
  level: number;
  isOnHold = false;
  date = 1_900_000_000_000;
  maxBytes: number = Infinity;
  limit: JobsCall['limit'] = 'maxStateBytes';
  freeBytes: number = Infinity;
  readonly closed: Set<number> = new Set();
  /** Like a worker, the rig sends a policy once for each session. */
  readonly declared: Set<string> = new Set();
  readonly woken: number[] = [];

  constructor(level: number = NEWEST_LEVEL) {
    this.level = level;
  }

  query(request: object): ReturnType<JSON['parse']> {
    const result = this.machine.query(
      Buffer.from(JSON.stringify(request)),
      this.level,
      () => undefined,
    );
    return JSON.parse(Buffer.from(result).toString());
  }

  apply(command: unknown, session = 0): ReturnType<JSON['parse']> {
    const body = command instanceof Uint8Array ? command : Buffer.from(JSON.stringify(command));
    try {
      const result = this.machine.run(body, {
        level: this.level,
        date: this.date,
        session,
        isTrusted: true,
        maxBytes: this.maxBytes,
        limit: this.limit,
        fits: (bytes) => bytes <= this.freeBytes,
        maxResultBytes: () => Infinity,
        isOnHold: () => this.isOnHold,
        denial: () => undefined,
        ttlOf: (id) => (id === 0 || this.closed.has(id) ? undefined : 15_000),
        wake: (_, worker) => this.woken.push(worker),
      });
      this.machine.commit();
      return JSON.parse(Buffer.from(result).toString());
    } finally {
      this.machine.rollBack();
    }
  }

  add(data = '1', queue = 'q'): string {
    return this.apply({ type: 'add', queue, data }).id;
  }

  sync(session: number, want: object = {}, more: object = {}): JobClaims {
    const worker = { label: `w${session}`, node: `n${session}`, since: session };
    const one = { queue: 'q', count: 10, policy: POLICY, ...want };
    const name = `${session} ${one.queue}`;
    const wants = [this.declared.has(name) ? { ...one, policy: undefined } : one];
    const [claims] = this.apply({ type: 'sync', worker, ended: [], wants, ...more }, session);
    if (claims !== undefined) this.declared.add(name);
    return claims;
  }

  claim(session: number, want: object = {}, ended: readonly EndedRun[] = []): string[] {
    return this.sync(session, want, { ended }).runs.map(([id]) => id);
  }

  sweep(voters: VoterView = COMPLETE): void {
    const body = this.machine.due(
      (id) => !this.closed.has(id),
      () => voters,
    );
    if (body !== undefined) this.apply(body);
  }

  /** Plans the next date of the schedule `q` for now, and lets the worker claim. */
  tick(session: number, rule: object = RULE): JobClaims {
    const policy = { ...POLICY, rule };
    const { dateRequest } = this.sync(session, { policy, count: 0 });
    this.date += 60_000;
    return this.sync(session, { policy, plan: dateRequest && [dateRequest.serial, this.date] });
  }

  get queue(): QueueDetails {
    return this.machine.queues(this.level).find(({ name }) => name === 'q')!;
  }

  get snapshot(): string {
    return Buffer.concat([...this.machine.capture()]).toString('latin1');
  }
}
