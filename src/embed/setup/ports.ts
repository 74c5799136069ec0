/** What a node serves on its ports, and to whom. No port is open unless an option says so. */
import { isIP } from 'node:net';
import { HoldfastError } from '../../base/index.ts';
import { reportedEtcdVersion } from '../../protocol/index.ts';
import { formatAddress, hostOf, isLocalhost, isLoopback, MAKE_SECRET } from '../../wire/index.ts';
import { metricsTokensOf } from '../../wire/index.ts';
import { httpBinding, type HttpBinding, type HttpOptions } from './http-options.ts';

/** The options that close a node's port without certificates of your own, or leave it open. */
export interface SecretOptions {
  /**
   * Encrypts all connections, and admits only nodes and clients with this secret. They have all
   * permissions. It needs 32 characters or more: make it with `openssl rand -hex 32`. Of several,
   * in a list or separated by commas, the first is presented and all are accepted. Not with `tls`.
   */
  readonly secret?: string | readonly string[] | undefined;
  /**
   * Lets the node listen beyond loopback without `secret` or `tls.ca`, so that anyone who reaches
   * it can read and change all data. By default such a start fails. It also opens a service on one
   * machine to other users, lets a store run without the secret or TLS that it has had, and allows
   * enabling authentication while a way around it remains.
   */
  readonly insecure?: boolean | undefined;
  /**
   * Lets anyone who reaches the HTTP port read `/metrics`. By default a node with `secret` requires
   * the bearer token that `holdfast metrics-token` prints.
   */
  readonly publicMetrics?: boolean | undefined;
}

/** Whether only this machine reaches a host. Any name but `localhost` may lead further. */
export function isLocalOnly(host: string): boolean {
  return isLocalhost(host) || (isLoopback(host) && isIP(host) !== 0);
}

interface PortOptions extends SecretOptions {
  readonly tls?: { readonly ca?: string } | undefined;
  readonly http?: boolean | Partial<HttpOptions> | undefined;
  readonly etcd?: boolean | undefined;
  readonly etcdVersion?: string | undefined;
}

export interface Ports {
  /** Where the node listens, and where others reach it; '' while a replica does not know. */
  readonly listen: string;
  readonly advertise: string;
  /** The option `http`, and what it means. */
  readonly http: PortOptions['http'];
  readonly binding: HttpBinding;
  readonly etcd: boolean;
  readonly etcdVersion: string;
  readonly hasSecret: boolean;
  readonly hasTls: boolean;
  /** Whether the node may listen beyond loopback. Passwords do not count: nodes need none. */
  readonly mayBeReached: boolean;
  /** Whether the node admits only those who can read a key in its data directory. */
  readonly hasPortKey: boolean;
  /** The bearer tokens of which `/metrics` requires one; undefined if it is open. */
  readonly metricsTokens: readonly string[] | undefined;
}

/** @throws HoldfastError `invalid-argument` */
export function resolvePorts(
  options: PortOptions,
  own: { readonly listen: string | undefined; readonly advertise: string | undefined },
  isOnOneMachine: boolean,
): Ports {
  const { secret, tls, insecure, publicMetrics, http, etcd = false } = options;
  for (const [name, value] of Object.entries({ insecure, publicMetrics })) {
    if (value === undefined || typeof value === 'boolean') continue;
    throw new HoldfastError('invalid-argument', `${name} must be true or false`);
  }
  if (typeof etcd !== 'boolean') {
    throw new HoldfastError('invalid-argument', 'etcd: true or false is expected');
  }
  const { listen = '', advertise = listen } = own;
  const hasSecret = secret !== undefined;
  const mayBeReached = insecure === true || hasSecret || tls?.ca !== undefined;
  const ports = {
    listen,
    advertise,
    http,
    binding: httpBinding(http, listen || advertise),
    etcd,
    etcdVersion: reportedEtcdVersion(options.etcdVersion),
    hasSecret,
    hasTls: tls !== undefined,
    mayBeReached,
    hasPortKey: isOnOneMachine && !mayBeReached,
    metricsTokens: hasSecret && publicMetrics !== true ? metricsTokensOf(secret) : undefined,
  };
  if (ports.hasPortKey) checkPortKey(ports);
  checkExposure(ports, listen || advertise);
  return ports;
}

/**
 * Call it before the node listens at an address.
 * @throws HoldfastError `invalid-argument` if a port would be open to the network
 */
export function checkExposure(ports: Ports, listen: string): void {
  const { binding, hasPortKey, mayBeReached, hasTls } = ports;
  const hasPage = binding.type === 'own' && binding.hasPage && !hasPortKey;
  const addresses = hasPage ? [listen, formatAddress(binding.listen)] : [listen];
  const open = addresses.find((one) => !isLocalOnly(hostOf(one) ?? 'localhost'));
  if (!mayBeReached && open !== undefined) throw openPortError(open, hasTls);
}

/** A key would leave etcd's API without any client, and `tls` would admit everyone. */
function checkPortKey({ etcd, hasTls }: Ports): void {
  if (!etcd && !hasTls) return;
  const rule = hasTls
    ? 'tls: without a CA, every user of this machine could read and change the data'
    : "etcd: this service admits only processes that read its data directory, which etcd's " +
      'clients do not';
  const remedy =
    'Give it the option tls with ca. To admit every user of this machine, set ' +
    'HOLDFAST_INSECURE=true, or the option insecure';
  throw new HoldfastError('invalid-argument', `${rule}. ${remedy}`);
}

function openPortError(address: string, hasTls: boolean): HoldfastError {
  const secret = 'HOLDFAST_SECRET (for Holdfast.start, the option secret)';
  const close = hasTls
    ? `Add tls.ca, or replace tls by ${secret}`
    : `Give all nodes and clients the same ${secret}: ${MAKE_SECRET}`;
  const text =
    `${address} may be reachable beyond loopback, without a secret or CA: anyone who reaches it ` +
    `could read and change all data. ${close}. To accept the risk, set HOLDFAST_INSECURE=true ` +
    '(for Holdfast.start, the option insecure)';
  return new HoldfastError('invalid-argument', text);
}
