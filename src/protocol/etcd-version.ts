import { HoldfastError } from '../base/index.ts';

/**
 * The etcd version that a node reports by default. Clients read it from `/version` or `Status` to
 * choose which features to use. Kubernetes relies on requested progress notifications from 3.5.13
 * on, and `kubeadm` requires 3.5.24.
 */
export const ETCD_VERSION = '3.5.24';

export const ETCD_VERSION_FORM: RegExp = /^3\.(?:0|[1-9]\d{0,2})\.(?:0|[1-9]\d{0,2})$/;

/**
 * Returns the version that a node with this option reports.
 *
 * @throws HoldfastError `invalid-argument`
 */
export function reportedEtcdVersion(option: unknown = ETCD_VERSION): string {
  if (typeof option === 'string' && ETCD_VERSION_FORM.test(option)) return option;
  const rule = `etcdVersion: give a full version of etcd 3, such as ${ETCD_VERSION}`;
  throw new HoldfastError('invalid-argument', rule);
}
