/** Chooses the etcd that a run compares with. */
import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { messageOf } from '../../src/base/index.ts';
import { usageError } from '../../src/cli/exit.ts';
import type { EtcdProgram } from './etcd.ts';
import { newestEtcd, versionOfEtcd } from './newest-etcd.ts';

/** @param given the value of `--etcd` */
export function chooseEtcd(given: string | undefined): EtcdProgram {
  if (given === undefined) {
    const { folder, version } = newestEtcd();
    return { path: join(folder, 'etcd'), version };
  }
  try {
    const path = statSync(given).isDirectory() ? resolve(given, 'etcd') : resolve(given);
    return { path, version: versionOfEtcd(path) };
  } catch (error) {
    throw usageError(`--etcd ${given}: give the program etcd or its folder (${messageOf(error)})`);
  }
}
