/** What may happen to a cluster of cores. Each fault ends with a timer of the cluster. */
import type { Message } from '../../src/raft/index.ts';
import type { CoreCluster } from './cluster.ts';
import type { CoreNode } from './node.ts';
import type { CoreOperator } from './operator.ts';

interface Scene {
  readonly cluster: CoreCluster;
  readonly operator: CoreOperator;
  readonly node: CoreNode;
  /** How long the fault lasts. */
  readonly ticks: number;
}

export type CoreFault = (scene: Scene) => void;

function bar({ cluster, ticks }: Scene, matches: (message: Message) => boolean): void {
  cluster.after(ticks, cluster.bar(matches, cluster.dice.pick(['lost', 'held'])));
}

function stop({ cluster, node, ticks }: Scene, part: keyof CoreNode['stops']): void {
  node.stops[part] += 1;
  cluster.after(ticks, () => (node.stops[part] -= 1));
}

const crash: CoreFault = ({ cluster, node, ticks }) => {
  node.crash();
  cluster.after(ticks, () => node.start());
};

const restart: CoreFault = ({ node }) => {
  node.crash();
  node.start();
};

const isolate: CoreFault = (scene) => {
  const { id } = scene.node;
  bar(scene, ({ from, to }) => from === id || to === id);
};

const split: CoreFault = (scene) => {
  const { nodes, dice } = scene.cluster;
  const side = nodes.filter((one) => one === scene.node || dice.chance(0.3)).map(({ id }) => id);
  bar(scene, ({ from, to }) => side.includes(from) !== side.includes(to));
};

const changeMembers: CoreFault = ({ operator }) => operator.changeMembers();

/** A fault that is listed twice is twice as likely. */
export const CORE_FAULTS: readonly CoreFault[] = [
  crash,
  restart,
  isolate,
  split,
  split,
  changeMembers,
  changeMembers,
  changeMembers,
  (scene) => bar(scene, ({ from }) => from === scene.node.id),
  (scene) => bar(scene, ({ to }) => to === scene.node.id),
  (scene) => stop(scene, 'disk'),
  ({ cluster }) => cluster.loseMessage(),
  ({ cluster }) => cluster.repeatMessage(),
  ({ cluster, node }) => cluster.leader?.input((raft) => raft.transfer(node.id)),
  ({ cluster, node }) => {
    const peer = cluster.dice.pick(cluster.nodes.filter((one) => one !== node));
    node.input((raft) => raft.peerUnreachable(peer.id));
  },
  ({ cluster, node, ticks }) => {
    node.input((raft) => raft.setCampaignAllowed(false));
    cluster.after(ticks, () => node.input((raft) => raft.setCampaignAllowed(true)));
  },
  ({ cluster, operator }) => operator.changeTimeout(4 + cluster.dice.below(12)),
  ({ operator, node }) => operator.wipe(node),
];

/** A run with these has no leases. */
export const CLOCK_FAULTS: readonly CoreFault[] = [
  (scene) => stop(scene, 'clock'),
  ({ node, ticks }) => {
    for (let left = ticks; left > 0; left--) node.input((raft) => raft.tick());
  },
];
