/** Tests whether a peer would admit this node again after its store was emptied. */
import type { Socket } from 'node:net';
import { HoldfastError } from '../../base/index.ts';
import { offerHello, PROTOCOL_VERSION, type HelloResult, failureText } from '../../wire/index.ts';
import { slowStep } from '../../wire/index.ts';
import type { PeerIdentity } from '../contract.ts';
import type { TransportEnvironment } from '../environment.ts';
import { encodeIdentity } from '../identity-codec.ts';
import { dial } from './dial.ts';
import type { TcpLimits, TlsOptions } from './options.ts';
import type { PeerVerifier } from './peer-verifier.ts';

/**
 * The cluster name in a trial's hello. A peer checks the certificate first and then rejects this
 * name, so the trial tests the certificate and has no other effect. The name appears in the peer's
 * log.
 */
const TRIAL_NAME = 'a trial before a reinstallation';

export interface Trial {
  /** The peer's identity, from its existing connection. */
  readonly peer: PeerIdentity;
  /** The address at which this node dials the peer. */
  readonly address: string;
  readonly own: PeerIdentity;
  readonly tls: TlsOptions | undefined;
  readonly verifier: PeerVerifier;
  readonly limits: TcpLimits;
  readonly environment: TransportEnvironment;
}

/**
 * Opens a trial connection to a peer. An existing connection proves nothing, since certificates may
 * have changed since it was made. Resolves to the reason why the two nodes could not connect now,
 * or to undefined.
 */
export function tryConnection(trial: Trial): Promise<string | undefined> {
  const { peer, address, tls, verifier, limits, environment } = trial;
  return new Promise((resolve) => {
    let socket: Socket | undefined;
    const end = (reason: string | undefined): void => {
      cancelTimer();
      socket?.on('error', () => undefined).destroy();
      resolve(reason);
    };
    const failed = (reason: string): void => end(`${peer.id} cannot be reached: ${reason}`);
    const timeoutMs = Math.max(limits.connectTimeoutMs, limits.handshakeTimeoutMs);
    const cancelTimer = environment.setTimer(timeoutMs, () => {
      failed(`no connection within ${timeoutMs} ms${slowStep(socket!)}`);
    });
    const connected = (): void => {
      const rejection = verifier.check(peer, socket!);
      if (rejection === undefined)
        offer(socket!, trial, (response) => end(rejectionIn(response, peer)));
      else end(`this node rejects ${peer.id}: ${rejection.reason}`);
    };
    try {
      socket = dial(address, tls, connected).on('error', (error) => failed(failureText(error)));
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      failed(error.message);
    }
  });
}

function offer(
  socket: Socket,
  { own, limits, environment }: Trial,
  done: (response: HelloResult) => void,
): void {
  // Send no store id, like an emptied node: an expired join token is accepted only for a known
  // store.
  const shown = { ...own, clusterName: TRIAL_NAME, storeId: '' };
  const payload = encodeIdentity(shown);
  const hello = { streamKind: 'peer', version: PROTOCOL_VERSION, payload } as const;
  const setTimer = environment.setTimer.bind(environment);
  offerHello(socket, hello, { timeoutMs: limits.handshakeTimeoutMs, setTimer }, done);
}

function rejectionIn(response: HelloResult, { id }: PeerIdentity): string | undefined {
  const isOfCertificate = response.type === 'refused' && response.code === 'wrong-certificate';
  return isOfCertificate ? `${id} rejects this node: ${response.reason}` : undefined;
}
