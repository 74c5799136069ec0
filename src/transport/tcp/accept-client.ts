import { MalformedBytesError } from '../../base/index.ts';
import { decodeClientHello, checkClient } from '../../wire/index.ts';
import type { ClientHello, Hello, Rejection } from '../../wire/index.ts';
import { rejectInbound, type Introduction } from './inbound-handshake.ts';
import type { ClientConnection } from './options.ts';

const NO_CLIENTS =
  'this node serves no clients: it runs a custom state machine, which only its own program can ' +
  'call. To serve clients, a cluster needs the option `machines` instead of `stateMachine`';

/** Passes a client to `onClient`, or rejects it if its hello is not acceptable. */
export function acceptClient(
  introduction: Introduction,
  clusterName: string,
  onClient: ((connection: ClientConnection) => void) | undefined,
): void {
  const { socket, hello, decoder, remote } = introduction;
  const checked = checkHello(hello, clusterName, onClient !== undefined);
  if ('reason' in checked) {
    rejectInbound(introduction, checked, `rejected a client from ${remote}: ${checked.reason}`);
  } else {
    onClient?.({ socket, hello: checked, decoder });
  }
}

function checkHello(
  { payload }: Hello,
  clusterName: string,
  servesClients: boolean,
): ClientHello | Rejection {
  try {
    const hello = decodeClientHello(payload);
    if (!servesClients) return { code: 'invalid-argument', reason: NO_CLIENTS };
    return checkClient(hello, clusterName) ?? hello;
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    return { code: 'wrong-version', reason: `malformed handshake: ${error.message}` };
  }
}
