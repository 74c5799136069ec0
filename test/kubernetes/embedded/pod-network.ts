/**
 * Loaded before a Pod's program, in place of a network namespace and `/etc/resolv.conf`. The
 * process listens only at its own loopback address, and resolves names only by the cluster's DNS.
 */
import dns from 'node:dns/promises';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

export interface PodNetwork {
  readonly address: string;
  readonly hostname: string;
  readonly nameserver: string;
  readonly searchDomain: string;
}

interface Tcp {
  bind: (this: Tcp, ip: string, port: number, flags: number) => number;
  bind6: Tcp['bind'];
}

const network = JSON.parse(process.env['POD_NETWORK']!) as PodNetwork;
const internals = process as unknown as { binding(name: string): { TCP: { prototype: Tcp } } };
const tcp = internals.binding('tcp_wrap').TCP.prototype;
const { bind } = tcp;
tcp.bind = tcp.bind6 = function (ip, port) {
  const isOwn = ['0.0.0.0', '::', network.address].includes(ip);
  return isOwn ? bind.call(this, network.address, port, 0) : -os.constants.errno.EADDRNOTAVAIL;
};

const resolver = new dns.Resolver();
resolver.setServers([network.nameserver]);
async function lookup(host: string, { family = 4, all = false } = {}): Promise<unknown> {
  const name = `${host}.${network.searchDomain}`;
  const addresses = await (family === 6 ? resolver.resolve6(name) : resolver.resolve4(name));
  const found = addresses.map((address) => ({ address, family }));
  return all ? found : found[0];
}
Object.assign(dns, { lookup });
os.hostname = () => network.hostname;
syncBuiltinESMExports();
