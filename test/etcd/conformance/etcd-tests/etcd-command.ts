/**
 * Starts a node in the place of etcd: takes etcd's flags, and prints the lines by which etcd's own
 * tests notice that a member is ready.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { FileLogStore, Holdfast, type RegistryNodeOptions } from 'holdfast';
import { until } from '../../../support/until.ts';

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const { values: given } = parseArgs({
  // etcd has many more flags, which have no effect here.
  strict: false,
  options: {
    name: text,
    'data-dir': text,
    'listen-client-urls': text,
    'initial-cluster': text,
    'initial-cluster-token': text,
    'auto-tls': flag,
    'cert-file': text,
    'key-file': text,
    'trusted-ca-file': text,
    'client-cert-auth': flag,
  },
});

function of(name: keyof typeof given): string {
  return String(given[name] ?? '');
}

/** A node has one port for its peers and its clients. */
function addressOf(url: string, distance: number): string {
  const { port } = new URL(url);
  return `127.0.0.1:${Number(port) - distance}`;
}

/** In etcd's tests the port for peers follows the one for clients. */
function peers(): Readonly<Record<string, string>> {
  const members = of('initial-cluster').split(',');
  return Object.fromEntries(
    members.map((member) => {
      const at = member.indexOf('=');
      return [member.slice(0, at), addressOf(member.slice(at + 1), 1)];
    }),
  );
}

function tls(directory: string): RegistryNodeOptions['tls'] {
  if (given['auto-tls'] === true) return ownCertificate(directory);
  if (given['cert-file'] === undefined) return undefined;
  const [cert, key, ca] = ['cert-file', 'key-file', 'trusted-ca-file'].map((name) =>
    readFileSync(of(name as keyof typeof given), 'utf8'),
  );
  return {
    cert: cert!,
    key: key!,
    ca: ca!,
    clientCertificates: given['client-cert-auth'] === true ? 'required' : 'optional',
    peerCertificates: 'any',
  };
}

/** `--auto-tls`: a self-signed certificate. */
function ownCertificate(directory: string): RegistryNodeOptions['tls'] {
  const [key, cert] = ['key.pem', 'cert.pem'].map((name) => join(directory, name));
  const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  const options = ['req', '-x509', ...kind, ...subject, '-keyout', key!, '-out', cert!];
  const { status, stderr } = spawnSync('openssl', options, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`openssl: ${stderr}`);
  return { key: readFileSync(key!, 'utf8'), cert: readFileSync(cert!, 'utf8') };
}

const directory = of('data-dir');
mkdirSync(directory, { recursive: true });
const secured = tls(directory);
// etcd's tests name revisions from 1 on, where only a cluster on memory stores begins. They also
// restart members, so the data must be on disk.
const store = new FileLogStore({ path: join(directory, 'log') });
Object.defineProperty(store, 'kind', { value: 'memory' });
const node = await Holdfast.start({
  id: of('name'),
  listen: addressOf(of('listen-client-urls').split(',')[0]!, 0),
  peers: peers(),
  clusterName: of('initial-cluster-token'),
  // etcd's tests enable authentication on clusters whose members do not verify each other.
  insecure: true,
  store,
  ...(secured && { tls: secured }),
  http: true,
  etcd: true,
});
await node.waitForLeader({ timeout: '1m' });
const POLL_MS = 5;
await until('level 3', () => (node.status().level?.level ?? 0) >= 3, {
  withinMs: 120_000,
  everyMs: POLL_MS,
});
console.log('enabled capabilities for version 3.4');
console.log(`published ${node.id}`);
