/**
 * Decides whether an HTTP request is trusted, must log in, or is rejected, by where it comes from.
 * `auth/principal.ts` checks the logins.
 */
import { isIP } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { HttpRequest } from '../../connections/index.ts';
import { certificateFault, isLoopback, isSameToken } from '../../wire/index.ts';
import { HttpError } from './reply.ts';

/**
 * What a request does:
 *
 * - `probe`: checks liveness, readiness or the version, or loads the page's HTML;
 * - `metrics`: reads metrics, which name members and queues but no keys: see `mayReadMetrics`;
 * - `enter`: logs in or out;
 * - `cluster`: reads the status and addresses of all members, which requires any login if access is
 *   closed;
 * - `view`: reads keys, locks or sessions, with the permissions of its login;
 * - `change`: changes the registry, likewise;
 * - `guest`: calls the mounted API, which authorizes its clients itself. Browsers may do so only
 *   from where they may use the live page without a login.
 */
export type Right = 'probe' | 'metrics' | 'enter' | 'cluster' | 'view' | 'change' | 'guest';

/** Headers that proxies add. A proxy may be on this machine while its users are not. */
const PROXY_HEADERS = /^(?:forwarded|via|x-(?:forwarded|envoy|original)-.*|x-(?:real|client)-ip)$/;

/** Whether a request may proceed without a login, based on where it comes from. */
export type Trust = 'trusted' | 'stranger';

/**
 * Returns whether the request is trusted, or throws `HttpError` if `right` is denied to it. Probes
 * and metrics do not depend on its origin, and the mounted API is open to any client but a
 * browser. Everything else requires a client certificate of the cluster's CA, or a request from
 * this machine. Any other request is untrusted: over TLS it may still log in to the live page.
 *
 * @param names host names of this node, without ports
 */
export function authorizeRequest(
  request: HttpRequest,
  right: Right,
  names: readonly string[],
): Trust {
  if (right === 'probe' || right === 'metrics') return 'trusted';
  if (right === 'guest' && !isOfPage(request)) return 'trusted';
  checkOrigin(request);
  if (hasCertificate(request)) return 'trusted';
  if (isFromHere(request)) {
    checkHost(request, names);
    return 'trusted';
  }
  if (request.socket instanceof TLSSocket && right !== 'guest') return 'stranger';
  throw unauthenticatedError();
}

/**
 * Whether the request has one of the bearer tokens, or the secret from which they are derived.
 * @param tokens undefined if the metrics are open
 */
export function mayReadMetrics(
  request: HttpRequest,
  tokens: readonly string[] | undefined,
): boolean {
  if (tokens === undefined || hasCertificate(request)) return true;
  const [, sent = ''] = /^bearer +(\S+)$/i.exec(request.headers.authorization ?? '') ?? [];
  return tokens.some((token) => isSameToken(sent, token));
}

export const NEEDS_METRICS_TOKEN: string =
  'with a secret, /metrics needs the header `Authorization: Bearer TOKEN`, with the token that ' +
  '`holdfast metrics-token` prints. To open it to anyone, set HOLDFAST_PUBLIC_METRICS=true (for ' +
  'Holdfast.start, the option publicMetrics)';

export function unauthenticatedError(): HttpError {
  const rule = 'keys, locks and sessions are shown only to localhost, and to clients with a';
  const remedy = 'open an SSH tunnel to this port, or send a certificate';
  return new HttpError(403, `${rule} certificate from the cluster's CA: ${remedy}`);
}

export function spareError(): HttpError {
  const remedy = 'open the page of a voter, which `holdfast member list` names';
  return new HttpError(
    403,
    `this replica is a spare, which holds no data and cannot log users in: ${remedy}`,
  );
}

/** Whether a web page made the request. Browsers send at least `Origin` with each POST. */
function isOfPage({ headers }: HttpRequest): boolean {
  return headers.origin !== undefined || headers['sec-fetch-site'] !== undefined;
}

function hasCertificate({ socket }: HttpRequest): boolean {
  return socket instanceof TLSSocket && certificateFault(socket) === undefined;
}

function isFromHere({ socket, headers, httpVersion }: HttpRequest): boolean {
  if (!isLoopback(socket.remoteAddress ?? '')) return false;
  // Treat HTTP/1.0 as proxied: by default nginx uses it and adds no header. Browsers and curl do
  // not.
  if (httpVersion === '1.0') return false;
  return !Object.keys(headers).some((name) => PROXY_HEADERS.test(name));
}

/**
 * Prevents DNS rebinding: another site could point its own name at this machine, and its pages
 * could then read the responses. Such requests carry that name in `Host`. Proxies on this machine
 * often pass on the name or address by which they were called. With a certificate the check is not
 * needed, since browsers match the node's certificate against the name.
 */
function checkHost({ headers }: HttpRequest, names: readonly string[]): void {
  const named = URL.parse(`http://${headers.host ?? ''}`)?.hostname ?? '';
  const host = plainName(named.replace(/^\[(.*)\]$/, '$1'));
  const isLocal = host === 'localhost' || host.endsWith('.localhost') || UNSPECIFIED.has(host);
  if (isLocal || (isIP(host) !== 0 && isLoopback(host))) return;
  if (names.some((name) => plainName(name) === host)) return;
  const known = ['localhost', ...names].join(', ');
  throw new HttpError(421, `the Host header does not name this node; use ${known}`);
}

/**
 * Wildcard addresses, accepted as `Host`: a node that listens on all interfaces logs such an
 * address, and users open the logged URL.
 */
const UNSPECIFIED: ReadonlySet<string> = new Set(['0.0.0.0', '::']);

/** Rejects cross-site requests, which a browser would send with its user's client certificate. */
function checkOrigin({ headers }: HttpRequest): void {
  const { origin, host = '' } = headers;
  const site = headers['sec-fetch-site'];
  const isOwnPage = origin === undefined || URL.parse(origin)?.host === host.toLowerCase();
  if (isOwnPage && (site === undefined || site === 'same-origin' || site === 'none')) return;
  throw new HttpError(403, "cross-site requests are not allowed: open the node's own page");
}

/** Normalizes a host name: lowercase, and without a trailing dot. */
function plainName(name: string): string {
  return name.toLowerCase().replace(/\.$/, '');
}
