/**
 * Transfers a client's sessions from the guest to the client's user. A session belongs to the guest
 * if it was opened at a cluster level without users, or before the client's certificate was mapped
 * to a user. Without the transfer, other guests could end the session, and the client would lose it
 * when authentication is enabled.
 *
 * A client claims the sessions that it has opened on this connection, and those that it renews
 * while it may use all sessions anyway.
 */
import { MalformedBytesError, supports } from '../../base/index.ts';
import {
  BARE_HEADER,
  decodeLeaseQuery,
  encodeCommand,
  GUEST,
  NODE,
  openedIn,
  type SessionId,
} from '../../registry/index.ts';
import type { ConnectedClient } from './connected-client.ts';
import type { HandlerContext } from './handler-context.ts';

/** The maximum number of sessions in one command. The rest follow in later commands. */
const MAX_BATCH = 512;

type Reason = 'opened' | 'renewed';

export class SessionClaims {
  readonly #context: Pick<HandlerContext, 'node' | 'registry'>;
  readonly #client: { readonly login: number };
  readonly #hasCertificate: boolean;
  /**
   * The client's sessions that the guest may still own, and that are to be transferred to its user.
   * Undefined while there are none, as for most clients.
   */
  #unclaimed: Map<SessionId, Reason> | undefined = undefined;
  /**
   * The size of `#unclaimed` beyond which its ended and already transferred sessions are pruned.
   */
  #pruneAtSize = 0;
  #isClaiming = false;

  constructor(
    context: Pick<HandlerContext, 'node' | 'registry'>,
    client: { readonly login: number },
    { certificateNames }: ConnectedClient,
  ) {
    this.#context = context;
    this.#client = client;
    this.#hasCertificate = certificateNames.length > 0;
  }

  /**
   * Inspects the result of each command, and records a newly opened session that must be
   * transferred from the guest to the client's user.
   */
  proposed(result: Uint8Array): void {
    const session = openedIn(result);
    if (session === undefined || !this.#mayHaveUser) return;
    const isNamed =
      this.#client.login !== GUEST && supports(this.#context.registry.level, 'sessionClaims');
    if (!isNamed) this.#add([session], 'opened');
  }

  /** Inspects each query to the leader, and claims the guest-owned sessions that it renews. */
  asks(query: Uint8Array): void {
    const { rights, sessions } = this.#context.registry;
    const mayUseAll = rights.isOpen || this.#client.login === NODE;
    if (mayUseAll && this.#mayHaveUser && sessions.ownedBy(GUEST) > 0) {
      const ofGuests = this.#renewedBy(query).filter((id) => sessions.get(id)?.owner === GUEST);
      this.#add(ofGuests, 'renewed');
    }
    this.claim();
  }

  /**
   * Proposes the pending transfers of sessions to the client's user. Call it when the cluster level
   * or the permissions have changed.
   */
  claim(): void {
    if (this.#unclaimed === undefined || this.#isClaiming) return;
    const { node, registry } = this.#context;
    const { login } = this.#client;
    const user = registry.rights.userOf(login) ?? GUEST;
    if (user === GUEST || !supports(registry.level, 'sessionClaims')) return;
    const sessions = [...this.#prune()].slice(0, MAX_BATCH);
    if (sessions.length === 0) return;
    this.#isClaiming = true;
    const by = (reason: Reason): SessionId[] =>
      sessions.flatMap(([id, why]) => (why === reason ? [id] : []));
    const command = {
      type: 'claimSessions',
      opened: by('opened'),
      renewed: by('renewed'),
    } as const;
    node.propose(encodeCommand({ ...BARE_HEADER, login }, command), (result) => {
      this.#isClaiming = false;
      // If the transfer failed, the next session renewal retries it.
      if (result.type === 'error') return;
      for (const [id] of sessions) this.#unclaimed?.delete(id);
      this.claim();
    });
  }

  get #mayHaveUser(): boolean {
    return this.#hasCertificate || this.#client.login !== GUEST;
  }

  #add(sessions: readonly SessionId[], reason: Reason): void {
    for (const id of sessions) {
      this.#unclaimed ??= new Map();
      if (!this.#unclaimed.has(id)) this.#unclaimed.set(id, reason);
    }
    if ((this.#unclaimed?.size ?? 0) > this.#pruneAtSize) this.#prune();
  }

  /**
   * Drops the sessions that have ended or belong to a user. Keeps ids above the applied index: a
   * session's id is the index of the entry that opens it, which may not be applied here yet.
   */
  #prune(): ReadonlyMap<SessionId, Reason> {
    const { node, registry } = this.#context;
    const left = [...(this.#unclaimed ?? [])].filter(
      ([id]) => id > node.appliedIndex || registry.sessions.get(id)?.owner === GUEST,
    );
    const unclaimed = new Map(left);
    this.#unclaimed = left.length === 0 ? undefined : unclaimed;
    this.#pruneAtSize = 2 * left.length;
    return unclaimed;
  }

  #renewedBy(bytes: Uint8Array): readonly SessionId[] {
    try {
      const query = decodeLeaseQuery(bytes);
      if (query.type === 'keepAlive') return query.sessions;
      const { sessions } = this.#context.registry;
      const leases = query.renew ? query.leases : [];
      return leases.flatMap((lease) => sessions.named(lease, query.areSessions)?.id ?? []);
    } catch (error) {
      if (error instanceof MalformedBytesError) return [];
      throw error;
    }
  }
}
