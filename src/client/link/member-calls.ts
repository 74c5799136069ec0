/** Calls to a specific member, which serves them itself whether or not it is the leader. */
import { HoldfastError, invalid } from '../../base/index.ts';
import type { Channel, MemberStatus, StatusReport } from '../../protocol/index.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { abortError } from '../time/waiting.ts';
import {
  type EndpointEvents,
  type Link,
  type LinkResult,
  type LinkRequest,
  statusIn,
} from './link.ts';
import { NodeLink } from './node-link.ts';

/**
 * Opens a channel to a member. Unlike `OpenEndpoint`, it gets the member's id as well as its
 * address.
 */
export type OpenMember = (member: MemberStatus, events: EndpointEvents) => Channel;

export interface MemberCallsOptions {
  readonly open: OpenMember;
  readonly environment: ClientEnvironment;
  readonly connectTimeoutMs: number;
  readonly silenceMs: number;
}

/** Calls members by their id. Keeps the connection to each one until `close`. */
export class MemberCalls {
  readonly environment: ClientEnvironment;
  readonly #link: Link;
  readonly #options: MemberCallsOptions;
  readonly #links = new Map<string, NodeLink>();
  #closed = false;

  /** @param link used to get the addresses of the members */
  constructor(link: Link, options: MemberCallsOptions) {
    this.#link = link;
    this.environment = options.environment;
    this.#options = options;
    link.onRestore?.(() => this.#disconnect());
  }

  /** Returns the members of the cluster, as the node at the other end of the link knows them. */
  async members(deadline: CallDeadline): Promise<readonly MemberStatus[]> {
    const request = { type: 'status' } as const;
    return statusIn(await this.#link.call({ request, repeatable: true, deadline })).members;
  }

  /**
   * Sends a request to a member. Retries only once, on a new connection, and only if the cached
   * connection was lost before the request applied or the member denied access. Rejects with
   * `connection-lost` if the member cannot be reached, and with `invalid-argument` if no member has
   * this id.
   */
  async call(id: string, request: LinkRequest, deadline: CallDeadline): Promise<LinkResult> {
    const known = this.#links.get(id);
    if (known !== undefined) {
      try {
        return await this.#send(id, known, request, deadline);
      } catch (error) {
        // Reconnect and retry once: the cached connection may predate a restart of the node, or
        // have been opened before the node required a login.
        if (isDenied(error)) this.#leave(id, known);
        else if (!isLostUnsent(error)) throw error;
      }
    }
    const link = await this.#linkTo(id, deadline);
    return await this.#send(id, link, request, deadline);
  }

  /** Removes a member's link from the cache, and closes it once its pending calls have finished. */
  #leave(id: string, link: NodeLink): void {
    if (this.#links.get(id) === link) this.#links.delete(id);
    link.retire();
  }

  async status(id: string, deadline: CallDeadline): Promise<StatusReport> {
    return statusIn(await this.call(id, { type: 'status' }, deadline));
  }

  close(): void {
    this.#closed = true;
    this.#disconnect();
  }

  #disconnect(): void {
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }

  async #send(
    id: string,
    link: NodeLink,
    request: LinkRequest,
    deadline: CallDeadline,
  ): Promise<LinkResult> {
    const { signal } = deadline;
    if (this.#closed) throw new HoldfastError('closed', 'this client is closed: use a new one');
    if (signal?.aborted === true) throw abortError(signal, 'the call');
    try {
      return await link.call({ request, repeatable: false, deadline });
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code === 'aborted') throw error;
      const { code, message, outcome, fields, cause } = error;
      const who = code === 'connection-lost' ? `${id} cannot be reached` : id;
      const text =
        this.#closed && code === 'connection-lost'
          ? `this client was closed during a call to ${id}: check the result with a new client`
          : `${who}: ${message}`;
      throw new HoldfastError(code, text, { outcome, fields, cause });
    }
  }

  async #linkTo(id: string, deadline: CallDeadline): Promise<NodeLink> {
    const members = await this.members(deadline);
    const member = members.find((one) => one.id === id);
    if (member === undefined) {
      const names = members.map((one) => one.id).join(', ');
      throw invalid(`${id} is not a member; the members are ${names}`);
    }
    const known = this.#links.get(id);
    if (known !== undefined) return known;
    const link = new NodeLink({
      ...this.#options,
      address: member.address,
      nodeId: id,
      open: (_address, events) => this.#options.open(member, events),
      closed: () => {
        if (this.#links.get(id) === link) this.#links.delete(id);
      },
    });
    this.#links.set(id, link);
    return link;
  }
}

function isDenied(error: unknown): boolean {
  return error instanceof HoldfastError && ['denied', 'not-logged-in'].includes(error.code);
}

function isLostUnsent(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.code === 'connection-lost' && error.outcome === 'not-applied';
}
