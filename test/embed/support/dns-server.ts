import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const HEADER_BYTES = 12;
const [TYPE_A, TYPE_SRV] = [1, 33];

export interface DnsServer extends Disposable {
  readonly address: string;
  /** The IPv4 address of each name. */
  readonly hosts: Map<string, string>;
  /** The `host:port` that every SRV query returns. */
  readonly targets: string[];
  isSilent: boolean;
}

const shorts = (...numbers: number[]): Buffer =>
  Buffer.from(numbers.flatMap((one) => [one >> 8, one & 255]));

function srvData(target: string): Buffer {
  const [host = '', port] = target.split(':');
  const labels = [...host.split('.'), ''].flatMap((one) => [one.length, ...Buffer.from(one)]);
  return Buffer.concat([shorts(1, 1, Number(port)), Buffer.from(labels)]);
}

function responseTo(query: Buffer, { hosts, targets }: DnsServer): Buffer {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (; query[at] !== 0; at += query[at]! + 1) {
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  }
  const [ip, type] = [hosts.get(labels.join('.').toLowerCase()), query.readUInt16BE(at + 1)];
  const ips = type === TYPE_A && ip ? [Buffer.from(ip.split('.').map(Number))] : [];
  const data = type === TYPE_SRV ? targets.map(srvData) : ips;
  const records = data.flatMap((one) => [shorts(0xc00c, type, 1, 0, 0, one.length), one]);
  const header = shorts(query.readUInt16BE(0), 0x8580, 1, data.length, 0, 0);
  return Buffer.concat([header, query.subarray(HEADER_BYTES, at + 5), ...records]);
}

/** Starts a DNS server on loopback. */
export async function startDnsServer(): Promise<DnsServer> {
  const socket = createSocket('udp4');
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  const server: DnsServer = {
    address: `127.0.0.1:${socket.address().port}`,
    hosts: new Map(),
    targets: [],
    isSilent: false,
    [Symbol.dispose]: () => void socket.close(),
  };
  socket.on('message', (query, { address, port }) => {
    if (!server.isSilent) socket.send(responseTo(query, server), port, address);
  });
  return server;
}
