/** Reaches the node of this process without a socket. */
import type { Channel, ChannelEvents, OwnChannel } from '../../protocol/index.ts';
import type { ClientProgram } from '../../wire/index.ts';
import type { ClusterPin } from './cluster-pin.ts';
import type { EndpointEvents } from './link.ts';
import { PacedChannel } from './paced-channel.ts';

/** The node that a client's process runs, at least at times. */
export interface OwnNode {
  readonly address: string;
  /** Returns undefined while no node runs, or if it takes this client only over the network. */
  open(events: ChannelEvents, program: ClientProgram | undefined): OwnChannel | undefined;
}

export interface OwnEndpointOptions {
  readonly pin?: ClusterPin | undefined;
  readonly program?: ClientProgram | undefined;
}

/** Connects with the same events, and the same check of the cluster, as over TCP. */
export function openOwn(
  node: OwnNode,
  events: EndpointEvents,
  { pin, program }: OwnEndpointOptions,
): Channel | undefined {
  let isOpen = false;
  const welcome = (own: OwnChannel, leaderAddress: string): void => {
    const rejection = pin?.check({ ...own.identity, leaderAddress });
    if (rejection === undefined) {
      isOpen = true;
      // A login may follow, and needs the longer timeout of a handshake.
      events.reached?.();
      events.opened(own.identity.nodeId, undefined, own.identity.clusterId);
    } else {
      own.close();
      events.closed(rejection.reason, rejection.code, rejection.fault);
    }
  };
  const response: ChannelEvents['response'] = (message) => {
    if (message.type !== 'leader') paced!.responded(message.id);
    else if (!isOpen) welcome(channel!, message.address);
    if (isOpen) events.response(message);
  };
  const channel = node.open({ response, closed: (reason) => events.closed(reason) }, program);
  const paced = channel && new PacedChannel(channel);
  return paced;
}
