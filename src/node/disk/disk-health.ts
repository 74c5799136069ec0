/** Decides whether this node's disk is good enough for a leader. */
import type { HoldfastError } from '../../base/index.ts';
import type { Raft } from '../../raft/index.ts';
import type { CampaignPermit } from '../calls/campaign-permit.ts';
import { DiskLatency } from './disk-latency.ts';
import type { DiskWriter } from './disk-writer.ts';
import { responseTimeoutMs, type Runtime } from '../runtime/runtime.ts';

const RETRIES = 'The node retries by itself: check the disk and its free space';
const AVOIDS_LEADING = 'This node avoids leading until its disk is fast again: check the disk';

/** A disk counts as healthy again after it has been fast for this many times `slowWriteMs`. */
const RECOVERY_FACTOR = 5;
/**
 * If every node with a slow disk stayed out of elections, there might never be a leader. So such a
 * node may campaign after this many election timeouts without a leader.
 */
const LEADERLESS_TIMEOUTS = 3;
/**
 * How often an idle node checks that no other process has taken its store. Each write checks too.
 */
const OWNER_CHECK_MS = 250;

/**
 * Monitors how long writes take. With a hung or failing disk a leader would keep sending
 * heartbeats, but commit slowly or not at all (hashicorp/raft #503, #614). So a leader whose write
 * takes longer than `slowWriteMs` transfers leadership. The node does not campaign until its writes
 * have been fast for a while.
 */
export class DiskHealth {
  readonly #latency: DiskLatency;
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #writer: DiskWriter;
  readonly #permit: CampaignPermit;
  #reason: string | undefined;
  #slowAt = -Infinity;
  #ownerCheckedAt = -Infinity;
  #leaderAt: number;
  /** The deadline of a leadership transfer. After it, the leader steps down without a successor. */
  #handoverUntil: number | undefined;
  #waitsForSuccessor = false;

  constructor(runtime: Runtime, raft: Raft, writer: DiskWriter, permit: CampaignPermit) {
    this.#latency = new DiskLatency(runtime);
    this.#runtime = runtime;
    this.#raft = raft;
    this.#writer = writer;
    this.#permit = permit;
    this.#leaderAt = runtime.environment.now();
  }

  /** Why this node does not campaign; undefined when it may. */
  get unhealthy(): string | undefined {
    return this.#reason;
  }

  /** Describes a disk that is slow, but not too slow for this node to campaign. */
  get slowDisk(): string | undefined {
    if (this.#reason !== undefined) return undefined;
    return this.#latency.warning(this.#raft.role === 'leader');
  }

  get averageWriteMs(): number {
    return this.#latency.averageMs;
  }

  wrote(tookMs: number): void {
    this.#latency.wrote(tookMs);
    if (tookMs > this.#runtime.settings.slowWriteMs) this.#slow(tookMs);
  }

  failed(error: HoldfastError): void {
    this.#slowAt = this.#runtime.environment.now();
    const what = error.code === 'disk-full' ? 'the disk is full' : 'the disk is failing';
    this.#reason = `${what}: ${error.message}`;
    this.#runtime.environment.log('error', `${this.#reason}. ${RETRIES}`);
    // Step down without a transfer, which would wait for appends that a broken disk cannot do.
    this.#dropLeadership();
  }

  /**
   * Checks that a sole voter still owns its store, since it serves reads without contacting another
   * node. After a stall, another process may own the store and have newer data.
   */
  beforeReads(): void {
    if (this.isSoleVoter) this.#writer.checkOwner();
  }

  tick(): void {
    const now = this.#runtime.environment.now();
    if (now - this.#ownerCheckedAt >= OWNER_CHECK_MS) {
      this.#ownerCheckedAt = now;
      if (!this.#writer.checkOwner()) return;
    }
    const { slowWriteMs, electionTimeoutMs } = this.#runtime.settings;
    if (this.#raft.leader !== undefined) this.#leaderAt = now;
    if (this.#writer.failure !== undefined) return;
    const waitedMs = this.#writer.waitedMs(now);
    if (waitedMs > slowWriteMs) this.#slow(waitedMs);
    if (this.#reason === undefined) return;
    if (this.#waitsForSuccessor) this.#handOver(now);
    if (this.#handoverUntil !== undefined && this.#handoverOver(now)) this.#dropLeadership();
    const quickMs = now - this.#slowAt;
    const leaderlessMs = now - this.#leaderAt;
    const needed = leaderlessMs > LEADERLESS_TIMEOUTS * electionTimeoutMs;
    if (quickMs > RECOVERY_FACTOR * slowWriteMs || (needed && waitedMs <= slowWriteMs)) {
      this.#recover();
    }
  }

  #slow(tookMs: number): void {
    const now = this.#runtime.environment.now();
    this.#slowAt = now;
    if (this.#reason !== undefined) return;
    this.#reason = `a durable write took longer than ${this.#runtime.settings.slowWriteMs} ms`;
    const text = `${this.#reason} (${Math.round(tookMs)} ms so far)`;
    this.#runtime.environment.log('warn', `${text}. ${AVOIDS_LEADING}`);
    this.#handOver(now);
  }

  /**
   * Transfers leadership, or steps down if that is impossible. Waits while the successor is behind:
   * a slow leader still serves calls sooner than a node that first has to apply its log.
   */
  #handOver(now: number): void {
    const { successor } = this.#raft;
    this.#waitsForSuccessor = successor !== undefined && this.#raft.isFollowerBehind(successor);
    if (this.#waitsForSuccessor) return;
    if (successor === undefined || this.#raft.transfer(successor).type !== 'started') {
      this.#dropLeadership();
    } else {
      this.#handoverUntil = now + responseTimeoutMs(this.#runtime);
    }
  }

  #handoverOver(now: number): boolean {
    return this.#raft.role !== 'leader' || now >= this.#handoverUntil!;
  }

  #dropLeadership(): void {
    this.#handoverUntil = undefined;
    // A sole voter has no successor, so it keeps leading as fast as its disk allows.
    if (!this.isSoleVoter || this.#writer.failure !== undefined) {
      this.#permit.forbid('disk');
    }
  }

  get isSoleVoter(): boolean {
    const { voters, outgoing } = this.#raft.membership;
    return voters.length === 1 && outgoing.length === 0 && voters[0] === this.#runtime.id;
  }

  #recover(): void {
    this.#reason = undefined;
    this.#handoverUntil = undefined;
    this.#waitsForSuccessor = false;
    this.#permit.allow('disk');
    this.#runtime.environment.log('info', 'the disk is healthy again');
  }
}
