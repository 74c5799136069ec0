/** Checks the option `etcd`, without loading the code that serves it. */
import { HoldfastError } from '../base/index.ts';

/** @throws HoldfastError `invalid-argument` unless the option `etcd` is a boolean or absent */
export function isEtcdOn(option: unknown = false): boolean {
  if (typeof option === 'boolean') return option;
  throw new HoldfastError('invalid-argument', 'etcd: true or false is expected');
}
