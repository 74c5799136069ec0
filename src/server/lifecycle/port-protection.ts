/** Names the protection that a node's options give its port. */
import type { PortProtection } from '../../node/index.ts';
import { isOfSecret } from '../../wire/index.ts';

export interface PortOptions {
  readonly secret?: unknown;
  readonly tls?: { readonly ca?: string | undefined } | undefined;
  readonly insecure?: boolean | undefined;
}

export function protectionOf({ secret, tls, insecure }: PortOptions): PortProtection {
  const isInsecure = insecure === true;
  if (secret !== undefined || isOfSecret(tls)) return { kind: 'secret', isInsecure };
  if (tls === undefined) return { kind: undefined, isInsecure };
  return { kind: tls.ca === undefined ? 'tls' : 'ca', isInsecure };
}
