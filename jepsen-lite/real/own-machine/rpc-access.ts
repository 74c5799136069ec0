/** Reaches nodes with a user's state machine in their processes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '../../../src/base/index.ts';
import type { Comparison, MemberChanges, NodeAccess } from '../node-access.ts';
import type { MachineStatus } from './node-rpc.ts';
import type { RpcClient, CallTimeout } from './rpc-client.ts';

const STATUS: CallTimeout = { timeoutMs: 1_000, outcome: 'not-applied' };
const CHANGE: CallTimeout = { timeoutMs: 10_000, outcome: 'unknown' };
const SERVE_MS = 3_000;
const POLL_MS = 50;
const VERIFY_MS = 20_000;

export interface RpcAccessParts {
  readonly rpc: RpcClient;
  /** All nodes, also those that join later. */
  readonly ids: readonly string[];
  /** Whether all nodes run the newest version of the user's code. */
  readonly isUpgraded: () => boolean;
}

export class RpcAccess implements NodeAccess {
  readonly #parts: RpcAccessParts;

  constructor(parts: RpcAccessParts) {
    this.#parts = parts;
  }

  status(id: string): Promise<MachineStatus | undefined> {
    return withoutError(this.#parts.rpc.ask(id, STATUS, 'status'));
  }

  async members(): Promise<MemberChanges> {
    const { rpc, ids } = this.#parts;
    const all = await Promise.all(ids.map((id) => this.status(id)));
    const leaders = all.filter((status) => status?.role === 'leader');
    const leader = leaders.toSorted((a, b) => b!.term - a!.term)[0];
    if (leader === undefined) throw new HoldfastError('no-leader', 'no node leads');
    const { id: at } = leader;
    return {
      transfer: (to) => rpc.ask(at, CHANGE, 'transfer', to),
      addMember: ({ id, address }) => rpc.ask(at, CHANGE, 'addMember', id, address),
      promote: (id) => rpc.ask(at, CHANGE, 'promote', id),
      demote: (id) => rpc.ask(at, CHANGE, 'demote', id),
      removeMember: (id) => rpc.ask(at, CHANGE, 'removeMember', id),
    };
  }

  /** Does nothing: IPC reaches a process wherever its node listens. */
  addressesChanged(): void {}

  /**
   * Whether the commit index advances. `verify` is called only because it appends an entry; its
   * result is ignored.
   */
  async serves(ids: readonly string[]): Promise<boolean> {
    const { rpc } = this.#parts;
    const before = await this.#committed(ids);
    const comparing = rpc.ask(
      ids[0]!,
      { timeoutMs: SERVE_MS, outcome: 'unknown' },
      'verify',
      SERVE_MS,
    );
    comparing.catch(() => undefined);
    const deadline = performance.now() + SERVE_MS;
    while (performance.now() < deadline) {
      if ((await this.#committed(ids)) > before) return true;
      await sleep(POLL_MS);
    }
    return false;
  }

  async #committed(ids: readonly string[]): Promise<number> {
    const all = await Promise.all(ids.map((id) => this.status(id)));
    return Math.max(...all.map((status) => status?.commitIndex ?? 0));
  }

  async compare(ids: readonly string[]): Promise<Comparison> {
    const { rpc, isUpgraded } = this.#parts;
    const options = { timeoutMs: VERIFY_MS + POLL_MS, outcome: 'unknown' } as const;
    const found = await withoutError(rpc.ask(ids[0]!, options, 'verify', VERIFY_MS));
    if (found === undefined) return { type: 'open', why: 'the replicas could not be compared' };
    const { index, diverged, members } = found;
    if (diverged) {
      const hashes = members.map(({ id, hash = 'none' }) => `${id} ${hash.slice(0, 8)}`);
      const text = `after entry ${index} (hashes of the snapshots: ${hashes.join(', ')})`;
      return { type: 'diverged', text, nodes: members.map(({ id }) => id) };
    }
    const problem = members.find(({ hash }) => hash === undefined);
    if (problem !== undefined) return { type: 'open', why: `${problem.id}: ${problem.problem}` };
    const waitsFor = (await this.status(ids[0]!))?.machine?.waitsFor;
    if (waitsFor === undefined || !isUpgraded()) return { type: 'equal' };
    return { type: 'open', why: `the newer version is not active: ${waitsFor}` };
  }

  async close(): Promise<void> {}
}

async function withoutError<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof HoldfastError) return undefined;
    throw error;
  }
}
