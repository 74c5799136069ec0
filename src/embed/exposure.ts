/** Keeps a node from opening its data to the network unnoticed. */
import { isIP } from 'node:net';
import { HoldfastError } from '../base/index.ts';
import type { NodeLogger } from '../node/index.ts';
import { formatAddress, hostOf, isLocalhost, isLoopback, MAKE_SECRET } from '../wire/index.ts';
import type { HttpBinding } from './http-options.ts';

/** The options that close a node's port without certificates of your own, or leave it open. */
export interface SecretOptions {
  /**
   * Encrypts all connections, and admits only nodes and clients with this secret. They have all
   * permissions. It needs 32 characters or more: make it with `openssl rand -hex 32`. Of several,
   * in a list or separated by commas, the first is presented and all are accepted. Not with `tls`.
   */
  readonly secret?: string | readonly string[] | undefined;
  /**
   * Whether the node may listen beyond loopback without `secret` or `tls.ca`. With `false` such a
   * start fails. By default it logs a warning, which `true` turns off.
   */
  readonly insecure?: boolean | undefined;
}

/** Whether only this machine reaches a host. Any name but `localhost` may lead further. */
export function isLocalOnly(host: string): boolean {
  return isLocalhost(host) || (isLoopback(host) && isIP(host) !== 0);
}

/**
 * Returns a check to call before the node listens at an address, or with '' while that is unknown.
 * It warns once or throws, as `insecure` says. Passwords make no difference, since nodes need none.
 */
export function exposureCheck(
  { secret, insecure, tls }: SecretOptions & { readonly tls?: { readonly ca?: string } },
  http: HttpBinding,
  log: NodeLogger['write'] | undefined,
): (listen: string) => void {
  if (insecure !== undefined && typeof insecure !== 'boolean') {
    throw new HoldfastError('invalid-argument', 'insecure must be true or false');
  }
  let isSettled = insecure === true || secret !== undefined || tls?.ca !== undefined;
  const page = http.type === 'own' && http.hasPage ? formatAddress(http.listen) : '';
  return (listen) => {
    const open = [listen, page].find((one) => !isLocalOnly(hostOf(one) ?? 'localhost'));
    if (isSettled || open === undefined) return;
    const close =
      tls === undefined
        ? `Set HOLDFAST_SECRET, or the option secret, for all nodes and clients: ${MAKE_SECRET}`
        : 'Add tls.ca, or replace tls by a secret (HOLDFAST_SECRET)';
    const text =
      `${open} may be reachable beyond loopback, without a secret or CA: anyone who reaches it ` +
      `can act as a member, and read and change all data. ${close}. To accept the risk, set ` +
      'HOLDFAST_INSECURE=true, or the option insecure';
    if (insecure === false) throw new HoldfastError('invalid-argument', text);
    isSettled = true;
    log?.('warn', text);
  };
}
