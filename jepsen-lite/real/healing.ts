/**
 * The end of a round. First a core (a quorum of the nodes) is healed while all other failures stay,
 * and must make progress. Then everything is healed, and all nodes must reach the same state.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { DirectedLink } from '../faults/fault.ts';
import type { RandomSource } from '../simulation/random.ts';
import type { Violations } from '../simulation/violations.ts';
import type { FullMemory } from './full-memory.ts';
import type { ProcessSupervisor } from './process-supervisor.ts';
import type { NodeAccess } from './node-access.ts';
import type { Operator } from './operator.ts';
import type { ProcessCluster } from './process-cluster.ts';
import type { PeerProxies } from './proxies.ts';
import type { RealClient } from './real-client.ts';
import { coreOf } from './restore-membership.ts';

/** How long the healed quorum may take to serve a write. Generous, for busy machines. */
const PROGRESS_MS = 45_000;
const CONVERGENCE_MS = 90_000;
const POLL_MS = 200;

export interface HealingParts {
  readonly cluster: ProcessCluster;
  readonly proxies: PeerProxies;
  readonly clients: readonly RealClient[];
  readonly access: NodeAccess;
  readonly supervisor: ProcessSupervisor;
  readonly operator: Operator;
  readonly memory: FullMemory;
  readonly violations: Violations;
  readonly dice: RandomSource;
  /** Whether the run should end early. */
  readonly isOver: () => boolean;
}

export class Healing {
  readonly #parts: HealingParts;

  constructor(parts: HealingParts) {
    this.#parts = parts;
  }

  /**
   * Heals a quorum of the nodes, partitions it from the unhealed rest, and requires a write to
   * succeed.
   */
  async healCore(): Promise<void> {
    const { proxies, supervisor, operator, cluster, access, memory, violations, dice } =
      this.#parts;
    memory.end();
    const { initialMembers, undamaged, isWhole } = operator;
    const core = coreOf(initialMembers, dice.shuffled(undamaged), isWhole);
    const rest = cluster.ids.filter((id) => !core.includes(id));
    proxies.healAll();
    proxies.cut(
      rest.flatMap((id) =>
        core.flatMap((other): DirectedLink[] => [
          [id, other],
          [other, id],
        ]),
      ),
    );
    supervisor.leave(rest);
    for (const id of core) await supervisor.heal(id);
    if (await this.#until(PROGRESS_MS, () => access.serves(core))) return;
    const text = `the healed majority ${core.join(', ')} served no client within ${PROGRESS_MS} ms`;
    violations.report('liveness', text, core);
  }

  /** Heals everything, and requires that all nodes reach the same state. */
  async healAll(): Promise<void> {
    const { proxies, clients, supervisor, operator, memory, violations } = this.#parts;
    proxies.healAll();
    for (const client of clients) client.heal();
    supervisor.leave([]);
    for (const id of operator.initialMembers) await supervisor.heal(id);
    let difference: string | undefined = 'nothing was compared';
    const isEqual = async (): Promise<boolean> => {
      difference = (await operator.restore()) ?? (await this.#difference());
      if (!memory.isFree) difference ??= 'the memory for the state stays full';
      return difference === undefined;
    };
    // Compare the replicas before replacing damaged disks, so that undetected damage shows as a
    // difference.
    if (await this.#until(CONVERGENCE_MS, isEqual)) {
      await operator.replaceDamaged();
      if (operator.isWhole || (await this.#until(CONVERGENCE_MS, isEqual))) return;
    }
    const text = `healed for ${CONVERGENCE_MS} ms, but ${difference}`;
    violations.report('convergence', text);
  }

  async #difference(): Promise<string | undefined> {
    const { access, operator, violations } = this.#parts;
    const found = await access.compare(operator.initialMembers);
    if (found.type === 'open') return found.why;
    if (found.type === 'diverged') {
      violations.report('state-equal', `the states of the nodes differ ${found.text}`, found.nodes);
    }
    return undefined;
  }

  async #until(timeoutMs: number, ask: () => Promise<boolean>): Promise<boolean> {
    const { isOver, violations } = this.#parts;
    const deadline = performance.now() + timeoutMs;
    while (!isOver() && violations.first === undefined) {
      if (await ask()) return true;
      if (performance.now() > deadline) return false;
      await sleep(POLL_MS);
    }
    // The run was ended early or has found another violation, so a further report would not help.
    return true;
  }
}
