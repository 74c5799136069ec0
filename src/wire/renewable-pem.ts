import type { Server } from 'node:tls';

/** PEM texts that may be replaced while a server uses them. */
export interface RenewableTexts {
  readonly key: string;
  readonly cert: string;
  readonly ca?: string;
  /** Calls `listener` after each renewal; returns a function that unsubscribes. */
  onRenewal?(listener: () => void): () => void;
}

/** Updates the server's key, certificate and CA after each renewal, until the server closes. */
export function followRenewals(server: Server, texts: RenewableTexts): void {
  const forget = texts.onRenewal?.(() => {
    const { key, cert, ca } = texts;
    server.setSecureContext({ key, cert, ...(ca === undefined ? {} : { ca }) });
  });
  server.on('close', () => forget?.());
}
