/** The steps of an upgrade between two releases: their order, and what happens in between. */
import type { Build } from './builds.ts';
import { checkWaiting, raiseLevel } from './level-step.ts';
import type { Nodes } from './nodes.ts';

/** Runs one step, and reports its outcome. */
export type Step = (what: string, act: () => Promise<unknown>) => Promise<void>;

export async function replaceNodes(
  nodes: Nodes,
  from: Build,
  to: Build,
  step: Step,
): Promise<void> {
  const { id: leader } = await nodes.leader();
  const [first, second] = nodes.cluster.ids.filter((id) => id !== leader);
  if (first === undefined || second === undefined) throw new Error('the cluster is too small');
  const [older, newer] = [from.name, to.name];

  await step(`${first} stops, and starts with ${newer}`, () => nodes.restart(first, 'SIGTERM', to));
  await step(`${second}, ${older}, is killed and starts again`, () =>
    nodes.restart(second, 'SIGKILL'),
  );
  await step(`${leader}, which led, is killed and starts with ${newer}`, () =>
    nodes.restart(leader, 'SIGKILL', to),
  );
  await step(`${second}, ${older}, is to lead`, () => nodes.lead(second));
  await step(`${first}, ${newer}, is to lead`, () => nodes.lead(first));
  await step('nodes of both releases hold the same', () => nodes.verify());
  await step(`the level is the newest that ${second} knows`, () => checkWaiting(nodes, to, second));
  await step(`${first}, ${newer}, is killed while it leads, and starts again`, () =>
    nodes.restart(first, 'SIGKILL'),
  );
  await step(`${leader} stops, and goes back to ${older}`, () =>
    nodes.restart(leader, 'SIGTERM', from),
  );
  await step(`${leader} is killed, and starts with ${newer} again`, () =>
    nodes.restart(leader, 'SIGKILL', to),
  );
  await step(`${second}, the last, stops while it leads, and starts with ${newer}`, async () => {
    await nodes.lead(second);
    await nodes.restart(second, 'SIGTERM', to);
  });
  await raiseLevel(nodes, { older: from, build: to }, step);
}
