/** The step in which `kubeadm` gets the configuration of the manual. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from './lab.ts';
import type { Programs } from './programs.ts';

const PAGE = new URL('../../../docs/operators/how-to/back-kubernetes.md', import.meta.url);
/** Maps the page's files to the certificates of the test. */
const FILES = {
  'etcd/ca.crt': 'etcd-ca.pem',
  'apiserver-etcd-client.crt': 'client.pem',
  'apiserver-etcd-client.key': 'client.key',
};
/** These preflight checks are about the machine and its kubelet. All checks of etcd count. */
const MACHINE_CHECKS = [
  'IsPrivilegedUser',
  'NumCPU',
  'Mem',
  'SystemVerification',
  'KubeletVersion',
  'FileContent--proc-sys-net-ipv4-ip_forward',
  ...['losetup', 'mount', 'cp'].map((program) => `FileExisting-${program}`),
  ...[6443, 10250, 10257, 10259].map((port) => `Port-${port}`),
];

/**
 * Returns the page's configuration with these endpoints and a folder of the test. The added
 * settings keep `kubeadm` from looking up a release, its host name and a container runtime. The
 * advertised address may not be on loopback, and only appears in the manifest.
 */
function configuration(folder: string, endpoints: readonly string[], version: string): string {
  const ofPage = /```yaml\n([^`]*)```/.exec(readFileSync(PAGE, 'utf8'))![1]!;
  const left = [...endpoints];
  const own = ofPage
    .replaceAll(/(?<=https:\/\/)\S+/g, () => left.shift()!)
    .replaceAll('/etc/kubernetes', folder);
  return `${own}kubernetesVersion: ${version}
certificatesDir: ${folder}/pki
---
${/^apiVersion: .*/.exec(own)![0]}
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: 192.0.2.1 }
nodeRegistration: { name: 127.0.0.1, criSocket: 'unix://${folder}/absent.sock' }
`;
}

/** A dry run pulls no image, and writes into `folder`. Its PATH has no program of the system. */
function runPhase(programs: Programs, folder: string, ...phase: string[]): Promise<string> {
  const options = ['init', 'phase', ...phase, '--config', join(folder, 'config.yaml'), '--dry-run'];
  return programs.run('kubeadm', options, { PATH: folder, KUBEADM_INIT_DRYRUN_DIR: folder });
}

export async function kubeadm(lab: Lab): Promise<string> {
  const { programs } = lab;
  const nodes = await lab.newNodes();
  await nodes.start();
  const { endpoints } = nodes.cluster;
  const folder = join(programs.directory, 'kubeadm');
  mkdirSync(folder);
  for (const [name, source] of Object.entries(FILES)) {
    cpSync(join(programs.directory, source), join(folder, 'pki', name));
  }
  const version = (await programs.run('kubeadm', ['version', '-o', 'short'])).trim();
  writeFileSync(join(folder, 'config.yaml'), configuration(folder, endpoints, version));
  const preflight = (): Promise<string> =>
    runPhase(programs, folder, 'preflight', `--ignore-preflight-errors=${MACHINE_CHECKS.join()}`);
  await preflight();

  await runPhase(programs, folder, 'control-plane', 'apiserver');
  const manifest = readFileSync(join(folder, 'kube-apiserver.yaml'), 'utf8');
  const [ca, cert, key] = Object.keys(FILES).map((name) => join(folder, 'pki', name));
  assert.deepEqual(manifest.match(/--etcd-\S+/g), [
    `--etcd-cafile=${ca}`,
    `--etcd-certfile=${cert}`,
    `--etcd-keyfile=${key}`,
    `--etcd-servers=${endpoints.map((endpoint) => `https://${endpoint}`).join()}`,
  ]);

  nodes.serveOptions = ['--etcd-version', '3.5.23'];
  await nodes.restart('c', 'SIGKILL', () => Promise.resolve());
  await assert.rejects(preflight(), /ERROR ExternalEtcdVersion.*Current version: 3\.5\.23/);
  await lab.stop();
  return `${version} accepts the nodes, and rejects one that reports 3.5.23`;
}
