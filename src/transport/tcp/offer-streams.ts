/**
 * Carries offers between replicas, over streams of the kind `offer`. The hello contains the
 * cluster's name. After it, the dialer sends one offer per frame, and gets one response to each.
 */
import type { Socket } from 'node:net';
import {
  GrowingTimeouts,
  handshakeTimeoutOf,
  messageOf,
  oneLine,
  setSilenceTimer,
} from '../../base/index.ts';
import { connectionOf } from '../../connections/index.ts';
import {
  acceptHello,
  encodeFrame,
  failureText,
  FIRST_FREE_KIND,
  isStaleAddress,
  isTooOld,
  MAY_NEED_SECRET,
  offerHello,
  PROTOCOL_VERSION,
  randomAttempt,
  receiveFrames,
  showsSameNames,
  tooOld,
  type Rejection,
} from '../../wire/index.ts';
import type { TransportEnvironment } from '../environment.ts';
import { decodeOffer, decodeOfferResponse, encodeOfferMessage } from '../offer-codec.ts';
import type { Offer, OfferFailure, OfferResponse, OfferResult } from '../offer.ts';
import { dial, limitDial } from './dial.ts';
import { rejectInbound, type Introduction } from './inbound-handshake.ts';
import type { TlsOptions } from './options.ts';

const OFFER_FRAME = FIRST_FREE_KIND;
const MAX_OFFER_BYTES = 64 * 1024;
const MAX_RESPONSE_BYTES = 512 * 1024;
const RESPONSE_TIMEOUT_MS = 1_000;
/**
 * The timeout for connecting to a replica. It is long because a busy replica may need seconds for a
 * TLS handshake, and a retry would add to its load.
 */
const CONNECT_TIMEOUT_MS = 3_000;
/**
 * The sender closes a stream that has been idle for this long. The receiver waits twice as long.
 */
const IDLE_MS = 5_000;
const MAX_STREAMS = 2_000;
/** A process that accepts the connection, and fails the handshake, most likely differs in this. */
const OTHER_TLS = { differsIn: 'tls' } as const;
const REJECTIONS: Readonly<Record<string, Partial<OfferFailure>>> = {
  'wrong-cluster': { isVacant: true, differsIn: 'clusterName' },
  'wrong-certificate': OTHER_TLS,
};

export interface OfferStreamOptions {
  readonly clusterName: string;
  readonly tls: TlsOptions | undefined;
  readonly environment: TransportEnvironment;
}

interface OutboundOptions extends OfferStreamOptions {
  readonly handshakes: GrowingTimeouts;
  readonly responses: GrowingTimeouts;
}

/** Responds to the offers of other replicas. */
export class OfferServer {
  readonly #options: OfferStreamOptions;
  readonly #respond: (offer: Offer) => OfferResponse;
  #streams = 0;

  constructor(options: OfferStreamOptions, respond: (offer: Offer) => OfferResponse) {
    this.#options = options;
    this.#respond = respond;
  }

  accept(introduction: Introduction): void {
    const { socket, hello, decoder, remote } = introduction;
    const rejection = this.#check(introduction);
    if (rejection !== undefined) {
      rejectInbound(
        introduction,
        rejection,
        `rejected a replica at ${remote}: ${rejection.reason}`,
      );
      return;
    }
    this.#streams += 1;
    connectionOf(socket).admitPeer();
    acceptHello(socket, hello, new Uint8Array(0));
    socket.setTimeout(2 * IDLE_MS, () => socket.destroy());
    decoder.maxFrameBytes = MAX_OFFER_BYTES;
    receiveFrames(socket, decoder, {
      frame: ({ head }) => {
        // A replica reads each response before it sends the next offer. If the previous response is
        // still unsent, the sender breaks that rule, so disconnect it.
        if (socket.writableLength > 0) socket.destroy();
        else socket.write(frameOf(this.#responseTo(decodeOffer(head))));
      },
      violated: (reason) => connectionOf(socket).cut('protocol', reason),
      closed: () => (this.#streams -= 1),
    });
  }

  /**
   * Only an offer names the release, so a replica that is too old is rejected in its placement. It
   * counts as leaving, and so gets no role. It still learns of the cluster, and begins no second.
   */
  #responseTo(offer: Offer): OfferResponse {
    if (!isTooOld(offer.release)) return this.#respond(offer);
    const response = this.#respond({ ...offer, state: 'leaving' });
    if (response.placement === undefined) return response;
    const lacks = tooOld('it', offer.release).reason;
    return { ...response, placement: { ...response.placement, lacks, lacksMemory: false } };
  }

  #check({ socket, hello }: Introduction): Rejection | undefined {
    const { clusterName, tls } = this.#options;
    if (!showsCertificateOfReplica(socket, tls)) {
      const reason =
        'all replicas need a certificate with the same names (subject and alternative names): ' +
        'give them all one certificate';
      return { code: 'wrong-certificate', reason };
    }
    const wanted = new TextDecoder().decode(hello.payload);
    if (wanted !== clusterName) {
      const names = `cluster '${clusterName}', not '${oneLine(wanted, 100)}'`;
      const remedy = 'check clusterName and discovery of both replicas';
      const reason = `the contacted replica is in ${names}: ${remedy}`;
      return { code: 'wrong-cluster', reason };
    }
    if (this.#streams < MAX_STREAMS) return undefined;
    const reason = `${MAX_STREAMS} replicas are connected already, which is the fixed limit`;
    return { code: 'overloaded', reason: `${reason}: run fewer. The rejected one retries` };
  }
}

function showsCertificateOfReplica(socket: Socket, tls: TlsOptions | undefined): boolean {
  return tls?.requestClientCertificate !== true || showsSameNames(socket, tls.cert);
}

function frameOf(message: Offer | OfferResponse): Uint8Array {
  return encodeFrame(OFFER_FRAME, encodeOfferMessage(message));
}

/** Whether no process listens. An outdated or silent address of a name does not prove that. */
function isPortClosed(address: string, error: NodeJS.ErrnoException): boolean {
  const all: (typeof error)[] = error instanceof AggregateError ? error.errors : [error];
  const codes = new Set(all.map(({ code }) => code));
  const isSilent = codes.has('ETIMEDOUT') || codes.has('EHOSTUNREACH');
  return codes.has('ECONNREFUSED') && !isSilent && !isStaleAddress(address);
}

/** Sends offers, over one stream for each address. */
export class OfferClient {
  readonly #options: OutboundOptions;
  readonly #streams = new Map<string, OutboundOffers>();

  constructor(options: OfferStreamOptions, electionTimeoutMs: number = 0) {
    const atLeast = (...ms: number[]): GrowingTimeouts =>
      new GrowingTimeouts(Math.max(...ms), options.environment);
    const handshakes = atLeast(CONNECT_TIMEOUT_MS, handshakeTimeoutOf(electionTimeoutMs));
    const responses = atLeast(RESPONSE_TIMEOUT_MS, electionTimeoutMs);
    this.#options = { ...options, handshakes, responses };
  }

  /**
   * Sends an offer, and calls `done` once, asynchronously. At most one offer may be pending for
   * each address.
   */
  send(address: string, offer: Offer, done: (result: OfferResult) => void): void {
    const stream =
      this.#streams.get(address) ??
      new OutboundOffers(address, this.#options, () => this.#streams.delete(address));
    this.#streams.set(address, stream);
    stream.send(offer, done);
  }

  close(): void {
    for (const stream of this.#streams.values()) stream.end('this replica has stopped');
  }
}

class OutboundOffers {
  readonly #address: string;
  readonly #options: OutboundOptions;
  readonly #onEnd: () => void;
  #socket: Socket | undefined;
  #state: 'opening' | 'open' | 'closed' = 'opening';
  #waiting: { readonly offer: Offer; readonly done: (result: OfferResult) => void } | undefined;
  #sentAtMs = 0;
  #cancelTimer: () => void = () => undefined;

  constructor(address: string, options: OutboundOptions, onEnd: () => void) {
    this.#address = address;
    this.#options = options;
    this.#onEnd = onEnd;
    try {
      const attempt = randomAttempt(options.environment);
      const socket = dial(address, options.tls, () => this.#sendHello(socket), attempt);
      let isConnected = false;
      socket.once('connect', () => (isConnected = true));
      this.#socket = socket.on('error', (error: NodeJS.ErrnoException) => {
        if (isConnected && this.#state === 'opening') this.end(failureText(error), OTHER_TLS);
        else this.end(failureText(error), isPortClosed(address, error) ? { isVacant: true } : {});
      });
      const limits = { ...options, address, connectTimeoutMs: CONNECT_TIMEOUT_MS };
      this.#cancelTimer = limitDial(socket, limits, (reason) => this.end(reason));
    } catch (error) {
      this.#endAfter(0, messageOf(error));
    }
  }

  send(offer: Offer, done: (result: OfferResult) => void): void {
    this.#waiting = { offer, done };
    if (this.#state === 'open') this.#write();
  }

  end(reason: string, details: Partial<OfferFailure> = {}): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#cancelTimer();
    this.#socket?.destroy();
    this.#onEnd();
    this.#settle({ reason, isRejected: false, ...details });
  }

  #sendHello(socket: Socket): void {
    const { clusterName, environment, handshakes, responses } = this.#options;
    const timeoutMs = handshakes.ms(this.#address);
    this.#cancelTimer();
    const payload = Buffer.from(clusterName);
    const hello = { streamKind: 'offer', version: PROTOCOL_VERSION, payload } as const;
    const setTimer = setSilenceTimer.bind(undefined, environment);
    offerHello(socket, hello, { timeoutMs, setTimer }, (result) => {
      if (result.type === 'refused') {
        return this.end(result.reason, { isRejected: true, ...REJECTIONS[result.code] });
      }
      // A close counts as a rejection, since a process with other TLS settings may run there.
      if (result.type === 'failed') {
        if (result.error.rule === 'handshake-timeout') handshakes.took(this.#address, timeoutMs);
        const isClosed = result.error.rule === 'closed';
        const hint = isClosed && this.#options.tls === undefined ? MAY_NEED_SECRET : '';
        const reason = result.error.message + hint;
        return this.end(reason, isClosed ? { isRejected: true, ...OTHER_TLS } : {});
      }
      this.#state = 'open';
      result.decoder.maxFrameBytes = MAX_RESPONSE_BYTES;
      receiveFrames(socket, result.decoder, {
        frame: ({ head }) => {
          const response = decodeOfferResponse(head);
          responses.took(this.#address, environment.now() - this.#sentAtMs);
          this.#endAfter(IDLE_MS, 'no longer needed');
          this.#settle(response);
        },
        closed: (reason) => this.end(reason ?? 'it closed the connection'),
      });
      this.#write();
    });
  }

  #write(): void {
    if (this.#waiting === undefined) return;
    this.#socket?.write(frameOf(this.#waiting.offer));
    const { environment, responses } = this.#options;
    const timeoutMs = responses.ms(this.#address);
    this.#sentAtMs = environment.now();
    this.#cancelTimer();
    this.#cancelTimer = setSilenceTimer(environment, timeoutMs, () => {
      responses.took(this.#address, timeoutMs);
      this.end(`no response within ${timeoutMs} ms`);
    });
  }

  #settle(result: OfferResult): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.done(result);
  }

  #endAfter(delayMs: number, reason: string): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#options.environment.setTimer(delayMs, () => this.end(reason));
  }
}
