/** The newest real etcd to compare with, which ends with this process. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { newestEtcd } from '../../../../bench/peers/newest-etcd.ts';
import type { Guard } from '../../../../jepsen-lite/real/guard.ts';
import { freePorts } from '../../../support/ports.ts';

/** Resolves to the address of its clients once it has started. */
export async function startEtcd(
  directory: string,
  guard: Guard,
  flags: Readonly<Record<string, number>> = {},
): Promise<string> {
  const [own, peers] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const given = {
    ...flags,
    'data-dir': directory,
    'listen-client-urls': own,
    'advertise-client-urls': own,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': `default=${peers}`,
  };
  const options = Object.entries(given).map(([name, value]) => `--${name}=${value}`);
  const child = spawn(join(newestEtcd().folder, 'etcd'), options, { stdio: 'ignore' });
  await new Promise((resolve, reject) => child.once('spawn', resolve).once('error', reject));
  guard.begun(child.pid!);
  // A client that connects before etcd listens never connects again.
  const isUp = (): Promise<boolean> =>
    fetch(`${own}/version`).then(
      ({ ok }) => ok,
      () => false,
    );
  while (!(await isUp())) {
    if (child.exitCode !== null) throw new Error(`etcd has ended with ${child.exitCode}`);
    await sleep(50);
  }
  return own!.replace('http://', '');
}
