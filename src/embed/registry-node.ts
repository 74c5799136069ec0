/** The node that `Holdfast.start` returns: the program's handle, and the node's controls. */
import type { HoldfastError } from '../base/index.ts';
import { backupOver } from '../client/client-on-route.ts';
import type { BackupOptions, CallOptions, Jobs, Registry } from '../client/index.ts';
import type { ReplicaCare, Verification, VerifyOptions } from '../client/index.ts';
import { ReplicaRepair } from '../client/verify/repair.ts';
import type { BackendFacts, OpenBackend } from './backends/backend.ts';
import { ControlledNode, type EmbeddedNode } from './embedded-node.ts';
import { Handle, type HandleParts, type StopOptions } from './handle.ts';
import type { LeadershipOptions, NodeLeadership } from './leaderships.ts';
import type { LocalDefinition } from './local-machines.ts';
import type { NodeStop, Stoppable } from './node-stop.ts';

/** A node of the locking registry in this process. */
export interface HoldfastNode extends EmbeddedNode, ReplicaCare {
  /**
   * The registry, accessed through this node. Requests that need the leader are forwarded to it.
   */
  readonly registry: Registry;
  /** Queues and schedules, whose handlers run in this process. */
  readonly jobs: Jobs;
  /**
   * Returns the calls of one of the state machines in `machines`, used through this node. They are
   * those of a client, plus `effects`.
   *
   * @throws HoldfastError `invalid-argument` for a definition without a name
   */
  machine<Calls>(definition: LocalDefinition<Calls>): Calls;
  /**
   * See `EmbeddedNode.stop`. A replica that holds data also waits until other replicas have
   * replaced it, for `handOver` at most. A later call can shorten that wait; with `handOver: 0` it
   * also ends the wait for a snapshot.
   */
  stop(options?: StopOptions): Promise<void>;
}

export class StartedNode extends ControlledNode implements HoldfastNode, Stoppable {
  readonly registry: Registry;
  readonly jobs: Jobs;
  readonly stopped: Promise<HoldfastError | undefined>;
  readonly stopper: NodeStop;
  readonly #handle: Handle;
  readonly #repair: ReplicaRepair;
  readonly #parts: HandleParts;

  /** @param opened a backend with a node of its own */
  constructor(opened: OpenBackend, facts: BackendFacts, program: Omit<HandleParts, 'route'>) {
    super(opened.node!);
    this.#parts = { ...program, route: opened, thread: opened.thread };
    const handle = new Handle(this.#parts);
    this.#handle = handle;
    this.stopper = handle.attach(opened, facts);
    this.registry = handle.registry;
    this.jobs = handle.jobs;
    this.stopped = handle.stopped;
    this.#repair = new ReplicaRepair(handle.registry, handle.members, program.settings);
  }

  machine<Calls>(definition: LocalDefinition<Calls>): Calls {
    return this.#handle.machine(definition);
  }

  leaderships(options?: LeadershipOptions): AsyncIterableIterator<NodeLeadership> {
    return this.#handle.leaderships(options);
  }

  stop(options?: StopOptions): Promise<void> {
    return this.#handle.stop(options);
  }

  backup(options?: BackupOptions): AsyncIterable<Uint8Array> {
    const { route, environment, settings } = this.#parts;
    return backupOver(route, environment, settings, options);
  }

  verify(options?: VerifyOptions): Promise<Verification> {
    return this.#repair.verify(options);
  }

  quarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#repair.quarantine(id, options);
  }

  endQuarantine(id: string, options?: CallOptions): Promise<void> {
    return this.#repair.endQuarantine(id, options);
  }

  reinstall(id: string, options?: CallOptions): Promise<void> {
    return this.#repair.reinstall(id, options);
  }
}
