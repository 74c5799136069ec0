import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { parseAddress } from '../../../src/wire/index.ts';

export interface Relay extends Disposable {
  readonly address: string;
  /** Chooses the target of each new connection. */
  target: () => string;
  /** The delay before a new connection's first bytes are passed on. */
  helloDelayMs: number;
  /** The delay of all bytes from the target. */
  responseDelayMs: number;
  /** Whether connections go silent. They stay so, since they have lost bytes. */
  isCut: boolean;
  /** The number of open connections. */
  readonly size: () => number;
}

/** A TCP proxy on loopback: a link that can be slow or cut, or a load balancer. */
export async function startRelay(target: () => string): Promise<Relay> {
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket, delayMs: () => number): void => {
    const later = (step: () => void) => setTimeout(step, delayMs()).unref();
    let isSilent = false;
    sockets.add(from.setNoDelay());
    from.on('data', (bytes) => (isSilent ||= relay.isCut) || later(() => to.write(bytes)));
    from.on('error', () => undefined).on('close', () => later(() => to.destroy()));
  };
  const server = createServer((outer) => {
    const inner = connect(parseAddress(relay.target()));
    forward(outer, inner, () => 0);
    forward(inner, outer, () => relay.responseDelayMs);
    outer.pause();
    setTimeout(() => outer.resume(), relay.helloDelayMs).unref();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const relay: Relay = {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    target,
    helloDelayMs: 0,
    responseDelayMs: 0,
    isCut: false,
    size: () => [...sockets].filter(({ destroyed }) => !destroyed).length / 2,
    [Symbol.dispose]: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return relay;
}
