/** A peer that follows no rules: raw sockets to a node. */
import { connect, type Socket } from 'node:net';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import { encodeIdentity } from '../../../src/transport/identity-codec.ts';
import type { PeerIdentity } from '../../../src/transport/index.ts';
import {
  CLIENT_PROTOCOL_VERSION,
  encodeClientHello,
  encodeHello,
  HelloReader,
  PROTOCOL_VERSION,
  parseAddress,
  type ClientHello,
  type StreamKind,
} from '../../../src/wire/index.ts';

export const CLIENT_HELLO: ClientHello = {
  clientProtocolVersion: CLIENT_PROTOCOL_VERSION,
  newestLevel: NEWEST_LEVEL,
  clusterName: 'test',
};

/** The first message of a client. */
export function clientHello(changes: Partial<ClientHello> = {}): Uint8Array {
  const payload = encodeClientHello({ ...CLIENT_HELLO, ...changes });
  return encodeHello({ streamKind: 'client', version: PROTOCOL_VERSION, payload });
}

export class Rogue {
  readonly socket: Socket;
  /** Everything that the node has sent. */
  received: Buffer = Buffer.alloc(0);
  closed = false;

  constructor(address: string) {
    this.socket = connect(parseAddress(address));
    this.socket.on('data', (chunk: Buffer) => {
      this.received = Buffer.concat([this.received, chunk]);
    });
    this.socket.on('error', () => undefined);
    this.socket.on('close', () => {
      this.closed = true;
    });
  }

  send(bytes: Uint8Array | string): this {
    this.socket.write(bytes);
    return this;
  }

  /** Sends a valid hello as this peer. */
  greet(identity: PeerIdentity, streamKind: StreamKind = 'peer'): this {
    const version = PROTOCOL_VERSION;
    return this.send(encodeHello({ streamKind, version, payload: encodeIdentity(identity) }));
  }

  /** The head of the node's response to the hello, once it has arrived. */
  response(): Uint8Array | undefined {
    return new HelloReader('helloReply').push(this.received)?.frame.head;
  }

  hangUp(): void {
    this.socket.destroy();
  }
}
