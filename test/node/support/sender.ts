/** A `PeerSender` whose messages are recorded instead of sent. */
import { PeerSender } from '../../../src/node/members/peer-sender.ts';
import { Instruments } from '../../../src/node/runtime/instruments.ts';
import type { PeerMessage } from '../../../src/transport/index.ts';
import { MemoryNetwork, MemoryTransport } from '../../transport/support/memory-network.ts';
import { SimulatedProcess } from '../../../jepsen-lite/simulation/process-clock.ts';
import { World } from '../../../jepsen-lite/simulation/world.ts';

class NotingTransport extends MemoryTransport {
  /** What was sent, with a note for each flush. */
  readonly left: string[] = [];
  note: (message: PeerMessage) => string = ({ type }) => type;

  override send(message: PeerMessage): void {
    this.left.push(this.note(message));
  }

  override flush(): void {
    this.left.push('flush');
  }
}

export function beginSender(note: (message: PeerMessage, atMs: number) => string): {
  world: World;
  sender: PeerSender;
  left: string[];
} {
  const world = new World(1);
  const environment = new SimulatedProcess(world, 'a');
  const network = new MemoryNetwork({ environment });
  const transport = new NotingTransport({ network, address: 'a' });
  transport.note = (message) => note(message, world.now);
  const runtime = { environment, instruments: new Instruments() };
  return { world, sender: new PeerSender(transport, runtime, () => true), left: transport.left };
}
