/** Candidates that campaign in one election, lead for a while, and resign or die; and observers. */
import type { ElectionEvent, ElectionLeader, Leadership } from '../../src/client/index.ts';
import { election } from '../checkers/election.ts';
import { inBackground } from './background.ts';
import { below } from './random-choice.ts';
import { closeSession, openSession } from './session-use.ts';
import type { OperationResult, CreateWorkload, WorkloadContext } from './workload.ts';

const KEY = 'office/0';
const MAX_WAIT_MS = 4_000;
const MAX_PAUSE_MS = 60;

export const electionWorkload: CreateWorkload = () => {
  let said = 0;
  return {
    name: 'election',
    promise: 'there is one leader at a time, and observers see leaders in their order',
    trustsClocks: true,
    checkers: [election],
    async run(context, client) {
      const observer = inBackground(context, (signal) => observe(context, `${client}`, signal));
      while (!context.stopped()) {
        if (context.random() < 0.4) await readLeader(context);
        else await campaign(context, () => `said ${said++}`);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
      await observer.stop();
    },
    async finish(context) {
      await campaign(context, () => `said ${said++}`);
      await readLeader(context);
    },
  };
};

async function readLeader(context: WorkloadContext): Promise<void> {
  await context.invoke(
    'leader',
    { key: KEY },
    async () => ({ leader: await context.registry.election(KEY).leader() }),
    ({ leader }) => ({ output: leader === undefined ? null : summary(leader) }),
  );
}

function summary(leader: ElectionLeader): Record<string, unknown> {
  return { token: leader.token, session: leader.session, value: leader.text() };
}

async function campaign(context: WorkloadContext, nextValue: () => string): Promise<void> {
  const session = await openSession(context, { keepAlive: true });
  if (session === undefined) return;
  const value = nextValue();
  const leadership = await context.invoke(
    'campaign',
    { key: KEY, value: { session: session.id, value } },
    () => context.registry.election(KEY).campaign(value, { session, wait: MAX_WAIT_MS }),
    ({ token }) => ({ output: token }),
  );
  if (leadership !== undefined) await lead(context, leadership, nextValue);
  await closeSession(context, session);
}

async function lead(
  context: WorkloadContext,
  leadership: Leadership,
  nextValue: () => string,
): Promise<void> {
  const session = { session: leadership.session };
  for (let step = below(context, 4); step > 0; step--) {
    await context.pause(context.random() * MAX_PAUSE_MS);
    if (!(await isLeading(context, leadership))) return;
    if (context.random() < 0.5) {
      const value = nextValue();
      await context.invoke('proclaim', { key: KEY, value: { ...session, value } }, () =>
        leadership.proclaim(value),
      );
    }
  }
  if (context.random() < 0.3 || !(await isLeading(context, leadership))) return;
  await context.invoke('resign', { key: KEY, value: session }, () => leadership.resign());
}

async function isLeading(context: WorkloadContext, leadership: Leadership): Promise<boolean> {
  // Let overdue timers fire first, including the session's deadline after a process pause.
  await context.pause(0);
  const leads = !leadership.signal.aborted;
  const value = { session: leadership.session };
  context.note(leads ? 'holding' : 'lost', { key: KEY, value });
  return leads;
}

async function observe(
  context: WorkloadContext,
  observer: string,
  signal: AbortSignal,
): Promise<void> {
  for await (const event of context.registry.election(KEY).observe({ signal })) {
    context.note('observed', { key: KEY, value: { observer }, ...resultOf(event) });
  }
}

function resultOf(event: ElectionEvent): OperationResult {
  if (event.type === 'vacant') return { output: { type: 'vacant' }, revision: event.revision };
  const { leader } = event;
  return { output: { type: event.type, ...summary(leader) }, revision: leader.revision };
}
