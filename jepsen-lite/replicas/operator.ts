/** The person who looks after a simulated service, and the commands that this person runs. */
import { SETTLE_MS } from '../../src/replica/bootstrap-rule.ts';
import { obstacleAmong, survivorsOf } from '../../src/replica/index.ts';
import type { Offer } from '../../src/transport/index.ts';
import type { Fleet } from './fleet.ts';
import type { Orchestrator } from './orchestrator.ts';

const LOOK = { abandon: '' } as Offer;

/**
 * Does what one round of the command `init` does. The person runs it once a replica has asked for
 * it, and while no disk that may have a cluster is down.
 */
export function init(fleet: Fleet, { pods }: Orchestrator): void {
  const wanted = pods.filter((pod) => pod.hold === undefined && pod.template.hasNoReplica !== true);
  const all = fleet.all();
  if (wanted.some(({ process }) => process === undefined || !all.includes(process))) return;
  const asked = all.map((replica) => ({ ...replica.respond(LOOK), replica }));
  if (asked.some(({ hasCluster }) => hasCluster)) return;
  const waiting = asked.filter(({ replica }) => replica.advice.includes('holdfast init'));
  const permitted = asked.find(({ mayCreate }) => mayCreate);
  const isTwice = permitted === undefined && hasSecondInit(fleet);
  if (isTwice && waiting.length < asked.length) return;
  const chosen = permitted ? [permitted] : waiting.slice(0, isTwice ? 2 : 1);
  if (chosen.length > 1) fleet.met('secondInit');
  for (const { replica } of chosen) {
    fleet.safety.asked.add(replica);
    replica.incarnation.run(() => replica.respond({ ...LOOK, init: true }));
  }
}

/** Two replicas that may begin a cluster avoid two clusters only if they find each other. */
function hasSecondInit({ scenario, situations }: Fleet): boolean {
  const { omitted, staleMs, steps } = scenario;
  const isVisible = omitted === 0 && staleMs < SETTLE_MS / 2 && steps[0]?.faultsMs === 0;
  return scenario.hasSecondInit === true && isVisible && !('bootstrapped' in situations);
}

/**
 * Does what the command `recover` does. Returns false if no replica has a cluster, or they have
 * several.
 */
export function recover(fleet: Fleet): boolean {
  const asked = fleet.all().map((replica) => ({ ...replica.respond(LOOK), replica }));
  const survivors = survivorsOf(asked);
  if (survivors[0] === undefined) return false;
  const { replica, clusterId } = survivors[0];
  const obstacle = obstacleAmong(survivors, clusterId);
  // For the other obstacles, the command asks the operator to repeat it.
  if (obstacle !== undefined) return obstacle.type !== 'other-cluster';
  fleet.note(`the majority is lost: ${replica.id} is asked to recover`);
  fleet.safety.asked.add(replica);
  replica.incarnation.run(() => replica.respond({ abandon: clusterId } as Offer));
  return true;
}
