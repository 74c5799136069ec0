/** Activates a service's new level or state machine for the first command that needs it. */
import { awaitingMember, HoldfastError } from '../../base/index.ts';
import type { ClusterLevel } from './cluster-level.ts';
import type { MachineVersions } from './machine-versions.ts';
import type { CommandNeeds, ServiceUpgrades } from '../runtime/service-upgrades.ts';
import { settleWaiter, type Waiter } from '../runtime/waiter.ts';
import type { LeaderSideRunner } from '../calls/leader-side-runner.ts';

const BUSY = 'the leader is busy with another change: retry';
const REASON = 'a command needs it';
const RETRY_MS = 200;

interface Parts {
  readonly level: ClusterLevel;
  readonly machines: MachineVersions;
  readonly leaderSide: LeaderSideRunner;
}

/**
 * The leader appends the activation right before the command, so the command does not wait for it,
 * and commands keep their order.
 */
export class FirstUse {
  readonly #service: ServiceUpgrades;
  readonly #parts: Parts;

  constructor(service: ServiceUpgrades, parts: Parts) {
    this.#service = service;
    this.#parts = parts;
  }

  /** Whether the commands must wait, since entries that are not applied yet may meet a need. */
  mustWait(waiters: readonly Waiter[]): boolean {
    if (this.#parts.leaderSide.isActive) return false;
    return waiters.some((waiter) => this.#unmetNeeds(waiter) !== undefined);
  }

  /** Returns the commands that may enter the log, and fails the others. */
  admit(waiters: Waiter[]): Waiter[] {
    return waiters.filter((waiter) => {
      const needs = this.#unmetNeeds(waiter);
      if (needs === undefined) return true;
      if (needs.prefersNewLevel) this.#parts.level.raise(REASON);
      const error = needs.denial ?? this.#raise(needs.level) ?? this.#activate(needs.machines);
      if (error !== undefined) settleWaiter(waiter, { type: 'error', error });
      return error === undefined;
    });
  }

  #unmetNeeds({ command }: Waiter): CommandNeeds | undefined {
    return this.#service.unmetNeeds(command, this.#parts.level.current);
  }

  #raise(needed: number | undefined): HoldfastError | undefined {
    if (needed === undefined) return undefined;
    const { level } = this.#parts;
    const rule = `this needs cluster level ${needed}, but it is at ${level.current}`;
    if (needed > level.reachable) {
      const why = level.status().waitsFor ?? 'upgrade all members';
      return new HoldfastError('invalid-command', `${rule}; ${why}`);
    }
    return level.raise(REASON, level.membersForUse()) ? undefined : this.#notNow(rule);
  }

  /** Leaves it to `apply` to reject a command for a machine that a member lacks or holds back. */
  #activate(names: readonly string[]): HoldfastError | undefined {
    const { machines, leaderSide } = this.#parts;
    const wanted = names.filter((name) => machines.awaitsUse(name));
    if (wanted.length === 0) return undefined;
    if (machines.activate(wanted, () => leaderSide.proposeOpening())) return undefined;
    return this.#notNow(`state machine ${wanted.join(', ')} is not active yet`);
  }

  /** Clients retry this error, but for an absent member only while no other write waits. */
  #notNow(rule: string): HoldfastError {
    const { level } = this.#parts;
    const absent = level.unreachable(level.members());
    const why = absent ? `${absent}: start it again, or replace it by a new replica` : BUSY;
    const mayLast = absent !== undefined && !level.awaitsSpares;
    const retry = { retryAfterMs: RETRY_MS };
    const fields = mayLast ? awaitingMember(retry) : retry;
    return new HoldfastError('overloaded', `${rule}; ${why}`, { fields });
  }
}
