/** A name server and a load balancer, which run on hosts of the suite. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, isIP } from 'node:net';
import { pipeline } from 'node:stream';

const HEADER_BYTES = 12;
const FAMILY_OF_TYPE = { 1: 4, 28: 6 };

const shorts = (...numbers) => Buffer.from(numbers.flatMap((one) => [one >> 8, one & 255]));

function bytesOf(ip) {
  if (isIP(ip) === 4) return Buffer.from(ip.split('.').map(Number));
  const groups = ip.replace('::', `${':0'.repeat(9 - ip.split(':').length)}:`).split(':');
  return shorts(...groups.map((group) => Number.parseInt(group, 16)));
}

function responseTo(query, records) {
  const labels = [];
  let at = HEADER_BYTES;
  for (; query[at] !== 0; at += query[at] + 1) {
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]));
  }
  const type = query.readUInt16BE(at + 1);
  const ips = records[labels.join('.').toLowerCase()] ?? [];
  const data = ips.filter((ip) => isIP(ip) === FAMILY_OF_TYPE[type]).map(bytesOf);
  return Buffer.concat([
    shorts(query.readUInt16BE(0), 0x8580, 1, data.length, 0, 0),
    query.subarray(HEADER_BYTES, at + 5),
    ...data.flatMap((one) => [shorts(0xc00c, type, 1, 0, 0, one.length), one]),
  ]);
}

/** Serves `records`, which has the IP addresses of each name. */
export async function serveNames(ip, records) {
  const socket = createSocket(`udp${isIP(ip)}`, (query, { port, address }) => {
    socket.send(responseTo(query, records), port, address);
  });
  await once(socket.bind(53, ip), 'listening');
}

let backends = [];

export function setBackends(ips) {
  backends = ips;
}

/** Passes each connection to the next backend in turn, without health checks. */
export async function balance(port) {
  let count = 0;
  const server = createServer({ noDelay: true }, (outer) => {
    const host = backends[count++ % backends.length];
    console.log(`connection ${count} goes to ${host}`);
    pipeline(outer, connect({ host, port, noDelay: true }), outer, () => outer.destroy());
  });
  await once(server.listen(port), 'listening');
}
