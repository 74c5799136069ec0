/** A DNS server on loopback that responds to every question for A records with one list. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const HEADER_BYTES = 12;
const TYPE_A = 1;
/** The name of the question by its offset, type A, class IN, a TTL of 0, and 4 bytes of data. */
const RECORD = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4];
/** The number of records that fit into 512 bytes. */
const MAX_RECORDS = 28;

export async function startDns(hosts) {
  const socket = createSocket('udp4');
  socket.on('message', (query, { address, port }) => {
    const nameEnd = query.indexOf(0, HEADER_BYTES) + 1;
    const listed = query.readUInt16BE(nameEnd) === TYPE_A ? hosts().slice(0, MAX_RECORDS) : [];
    const header = [query[0], query[1], 0x85, 0x80, 0, 1, 0, listed.length, 0, 0, 0, 0];
    const question = query.subarray(HEADER_BYTES, nameEnd + 4);
    const records = listed.flatMap((host) => [...RECORD, ...host.split('.').map(Number)]);
    socket.send(Buffer.from([...header, ...question, ...records]), port, address);
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  return { address: `127.0.0.1:${socket.address().port}`, close: () => socket.close() };
}
