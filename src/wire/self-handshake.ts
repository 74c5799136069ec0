/** Proves keys and certificates by a TLS handshake of a node with itself, in memory. */
import { Duplex } from 'node:stream';
import { connect, TLSSocket } from 'node:tls';
import type { PemTexts } from './pem.ts';
import { loadTls, type TlsRole } from './secure-context.ts';

type RoleErrors = Partial<Record<TlsRole, Error & { readonly code?: string }>>;

/** Members of a `TLSSocket` that Node.js does not document. */
interface Internals {
  readonly _handle?: {
    verifyError?(): Error | null;
    readonly _parentWrap?: {
      readonly _handle: unknown;
      finishWrite?(handle: unknown, errorCode: number): void;
    };
  };
}

/** Bun and Deno lack those members, so an unfinished handshake shows no defect there. */
export const FINISHES_HANDSHAKES: boolean = !process.versions['bun'] && !process.versions['deno'];

/**
 * Returns the error with which a peer that has the same `ca` rejects the certificate, for each role
 * in which it does; undefined unless both sides finish the handshake. Host names are not compared.
 *
 * `renewCertificates` and `Holdfast.check` are synchronous, but Node.js completes each write only
 * in a later iteration of the event loop. So this function completes the writes itself. If a
 * release of Node.js lacks the members for that, no handshake finishes.
 */
export function handshakeErrors(tls: PemTexts): RoleErrors | undefined {
  const options = { secureContext: loadTls(tls), requestCert: true, rejectUnauthorized: false };
  const inFlight: [from: TlsRole, bytes: Buffer][] = [];
  const wire = (from: TlsRole): Duplex =>
    new Duplex({
      read: () => undefined,
      write: (bytes: Buffer, _encoding, done) => (inFlight.push([from, bytes]), done()),
    });
  const wires = { server: wire('server'), client: wire('client') };
  const sockets = {
    server: new TLSSocket(wires.server, { ...options, isServer: true }),
    client: connect({ ...options, socket: wires.client, checkServerIdentity: () => undefined }),
  };
  const other = { server: 'client', client: 'server' } as const;
  const errors: RoleErrors = {};
  const unfinished = new Set(Object.values(other));
  for (const role of unfinished) {
    sockets[role].on('error', () => undefined);
    sockets[role].once('secure', () => {
      unfinished.delete(role);
      const { _handle: handle } = sockets[role] as Internals;
      const error = handle?.verifyError?.();
      if (error) errors[other[role]] = error;
    });
  }
  for (const [from, bytes] of inFlight) {
    completeWrite(sockets[from]);
    wires[other[from]].emit('data', bytes);
  }
  for (const socket of Object.values(sockets)) socket.destroy();
  return unfinished.size === 0 ? errors : undefined;
}

function completeWrite(socket: TLSSocket): void {
  const { _handle: tls } = socket as Internals;
  const { _parentWrap: stream } = tls ?? {};
  const { _handle: handle } = stream ?? {};
  stream?.finishWrite?.(handle, 0);
}
