/** Checks and repairs replicas by calls to each member. */
import { HoldfastError } from '../../base/index.ts';
import { unawaited } from '../../system/index.ts';
import type { MaintainAction, StatusReport } from '../../protocol/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { parseDuration, wholeNumber } from '../values/arguments.ts';
import type { MemberCalls } from '../link/member-calls.ts';
import type { RegistrySettings } from '../values/settings.ts';
import type { Session, SessionOptions } from '../api/sessions.ts';
import type { ClientHashTree } from './hash-tree.ts';
import { compareMachines } from './machines.ts';
import { MEMBER_QUERY_MS, Verify } from './verify.ts';
import { abortError, pause } from '../time/waiting.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReplicaCare, Verification, VerifyOptions } from '../api/verify.ts';
import { fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';

const DEFAULT_TIMEOUT_MS = 60_000;
const MAX_DIFFERENCES = 100;
const POLL_MS = 50;

/** The part of a registry that a verification uses. */
interface VerifiedRegistry {
  readonly hashTree: ClientHashTree;
  openSession(options: SessionOptions): Promise<Session>;
}

export class ReplicaRepair implements ReplicaCare {
  readonly #registry: VerifiedRegistry;
  readonly #members: MemberCalls;
  readonly #settings: RegistrySettings;

  constructor(registry: VerifiedRegistry, members: MemberCalls, settings: RegistrySettings) {
    this.#registry = registry;
    this.#members = members;
    this.#settings = settings;
  }

  async verify(options: VerifyOptions = {}): Promise<Verification> {
    knownOptions('verify', options);
    const { quick = false, maxDifferences = MAX_DIFFERENCES, onProgress } = options;
    const { values = false, from, signal } = options;
    const deadline = this.#deadline(options, DEFAULT_TIMEOUT_MS);
    const calls = {
      machines: (id: string) => compareMachines(this.#members, id, values, deadline),
      hashTree: this.#registry.hashTree,
      members: this.#members,
      openSession: () =>
        this.#registry.openSession({
          label: 'verify',
          ...(signal === undefined ? {} : { signal }),
        }),
    };
    return await new Verify(calls, {
      quick,
      values,
      from,
      maxDifferences: wholeNumber(maxDifferences, 'maxDifferences'),
      deadline,
      signal,
      progress: (progress) => unawaited('`onProgress` of `verify`', onProgress?.(progress)),
    }).run();
  }

  async quarantine(id: string, options?: CallOptions): Promise<void> {
    await this.#maintain(id, 'quarantine', this.#deadline(options));
  }

  async endQuarantine(id: string, options?: CallOptions): Promise<void> {
    await this.#maintain(id, 'endQuarantine', this.#deadline(options));
  }

  async reinstall(id: string, options?: CallOptions): Promise<void> {
    const deadline = this.#deadline(options, DEFAULT_TIMEOUT_MS);
    const before = await this.#members.status(id, deadline);
    // The reinstall is finished once the member has its former role again, or is a voter: after an
    // interrupted reinstall, a member that starts as a learner may end as a voter.
    const roles = [roleIn(before, id), 'voter'];
    await this.#maintain(id, 'reinstall', deadline);
    for (;;) {
      const status = await this.#members
        .status(id, deadline.atMost(MEMBER_QUERY_MS))
        .catch(() => undefined);
      const isNew = status !== undefined && status.storeId !== before.storeId;
      if (isNew && status.role !== 'joining' && roles.includes(roleIn(status, id))) return;
      const { signal } = deadline;
      if (signal?.aborted === true) throw abortError(signal, `waiting for ${id} to rejoin`);
      if (!deadline.hasTimeLeft()) {
        const remedy = 'wait until `holdfast status` shows that it has, then verify again';
        const text = `${id} was wiped, and rejoins by itself, but has not yet: ${remedy}`;
        throw new HoldfastError('timeout', text, { outcome: 'unknown' });
      }
      await pause(POLL_MS, this.#members.environment, signal);
    }
  }

  async #maintain(id: string, action: MaintainAction, deadline: CallDeadline): Promise<void> {
    await this.#members.call(id, { type: 'maintain', action }, deadline);
  }

  /**
   * Returns the deadline of a repair call. Accepts all options of `verify`, since programs may pass
   * the same object to both.
   */
  #deadline(
    options: Pick<CallOptions, 'timeout' | 'signal'> | undefined,
    defaultMs = this.#settings.requestTimeoutMs,
  ): CallDeadline {
    knownOptions('verify', options);
    const timeout = options?.timeout;
    const timeoutMs = timeout === undefined ? defaultMs : parseDuration(timeout, 'timeout');
    return fixedDeadline(this.#members.environment, timeoutMs, options?.signal);
  }
}

function roleIn(status: StatusReport, id: string): string {
  return status.members.find((member) => member.id === id)?.role ?? '';
}
