/** A stand-in for CoreDNS, without its cache. It serves Services as if all were headless. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { Api } from '../api.ts';
import { listOf, loopbackAddress, type EndpointSlice } from './objects.ts';

const HEADER_BYTES = 12;
const TYPE_A = 1;
/** The name of the question by its offset, type A, class IN, a TTL of 0, and 4 bytes of data. */
const RECORD = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4];
const NO_SUCH_NAME = 3;

export class ClusterDns {
  readonly #socket: Socket = createSocket('udp4');
  #slices: readonly EndpointSlice[] = [];

  static async start(): Promise<ClusterDns> {
    const dns = new ClusterDns();
    const socket = dns.#socket;
    socket.on('message', (query, from) => socket.send(dns.#reply(query), from.port, from.address));
    await once(socket.bind(0, '127.0.0.1'), 'listening');
    return dns;
  }

  get address(): string {
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  async refresh(api: Api): Promise<void> {
    this.#slices = await listOf(api, '/apis/discovery.k8s.io/v1/endpointslices');
  }

  /** With `publishNotReadyAddresses`, the controller marks every endpoint as ready. */
  addressesOf(service: string, namespace: string): string[] {
    return this.#slices
      .filter(({ metadata }) => metadata.namespace === namespace)
      .filter(({ metadata }) => metadata.labels['kubernetes.io/service-name'] === service)
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ conditions }) => conditions.ready !== false)
      .flatMap(({ addresses }) => addresses.map(loopbackAddress));
  }

  close(): void {
    this.#socket.close();
  }

  #reply(query: Buffer): Buffer {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (; query[at]; at += query[at]! + 1) {
      labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!).toLowerCase());
    }
    const found = this.addressesOf(labels[0] ?? '', labels[1] ?? '');
    const hosts = query.readUInt16BE(at + 1) === TYPE_A ? found : [];
    const flags = [0x85, 0x80 | (found.length === 0 ? NO_SUCH_NAME : 0)];
    const header = [...query.subarray(0, 2), ...flags, 0, 1, 0, hosts.length, 0, 0, 0, 0];
    const records = hosts.flatMap((host) => [...RECORD, ...host.split('.').map(Number)]);
    return Buffer.from([...header, ...query.subarray(HEADER_BYTES, at + 5), ...records]);
  }
}
