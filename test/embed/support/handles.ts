/** The four ways in which a program gets a registry. Run the cleanup in reverse order. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, Holdfast, type HoldfastClient } from '../../../src/index.ts';
import { startCluster } from './cluster.ts';
import { nodeWorker } from './thread-parts.ts';

export type Handle = Pick<HoldfastClient, 'registry' | 'jobs'>;
export type Cleanup = (() => unknown)[];

export const HANDLES: Record<string, (cleanup: Cleanup) => Promise<Handle>> = {
  async 'an embedded node'(cleanup) {
    const cluster = await startCluster();
    cleanup.push(() => cluster[Symbol.asyncDispose]());
    const leader = await cluster.leader();
    return cluster.nodes.find((node) => node !== leader)!;
  },
  async 'a service'(cleanup) {
    const data = mkdtempSync(join(tmpdir(), 'holdfast-plain-'));
    const service = Holdfast.service('plain', { data, discover: 'local', log: () => {} });
    cleanup.push(() => rmSync(data, { recursive: true }));
    cleanup.push(() => service.stop({ handOver: 0 }));
    await service.start();
    return service;
  },
  async 'a thread'(cleanup) {
    const node = await Holdfast.start({ thread: nodeWorker({ id: 'a', listen: '127.0.0.1:0' }) });
    cleanup.push(() => node.stop());
    return node;
  },
  async 'a network client'(cleanup) {
    const cluster = await startCluster();
    cleanup.push(() => cluster[Symbol.asyncDispose]());
    const client = await connect({ endpoints: [...cluster.endpoints] });
    cleanup.push(() => client.close());
    return client;
  },
};
