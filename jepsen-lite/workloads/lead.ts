/** Candidates that lead through `Election.lead`, each until it is stopped or loses the election. */
import type { LeadFunction } from '../../src/client/index.ts';
import { lead } from '../checkers/lead.ts';
import { TTL_MS } from './session-use.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

const KEY = 'lead/0';
const STEP_MS = 20;
/** The most steps of a leader before it stops its candidate. */
const MAX_STEPS = 30;

export const leadWorkload: CreateWorkload = () => ({
  name: 'lead',
  promise: 'the functions of `lead` act one at a time, and some candidate leads once all is healed',
  trustsClocks: true,
  checkers: [lead],
  async run(context) {
    while (!context.stopped()) {
      await runCandidate(context, Math.ceil(context.random() * MAX_STEPS));
      await context.pause(STEP_MS);
    }
  },
  async finish(context) {
    await runCandidate(context, 1);
    await runCandidate(context, 1);
  },
});

/** Resolves once the candidate has made `steps` as the leader, in one term or in several. */
async function runCandidate(context: WorkloadContext, steps: number): Promise<void> {
  const stop = new AbortController();
  let left = steps;
  const body: LeadFunction = async ({ token, signal }) => {
    for (; left > 0; left--) {
      // Let overdue timers fire first, including the session's deadline after a process pause.
      await context.pause(0);
      if (signal.aborted) return;
      context.note('leading', { key: KEY, value: token });
      await context.pause(STEP_MS);
    }
    stop.abort();
  };
  const options = { ttl: `${TTL_MS}ms`, signal: stop.signal };
  await context.invoke('lead', { key: KEY }, () =>
    context.registry.election(KEY).lead('leader', body, options),
  );
}
