/** Calls to one chosen node, each over its own connection, without retries. */
import { HoldfastError, type Consistency } from '../../src/base/index.ts';
import type { EndpointEvents, LinkRequest, OpenEndpoint } from '../../src/client/link/link.ts';
import { callOnce } from '../../src/client/link/node-link.ts';
import { credentialsOf } from '../../src/client/auth/credentials.ts';
import { withLogin } from '../../src/client/auth/login-channel.ts';
import type { ClientEnvironment } from '../../src/client/time/environment.ts';
import type { Channel } from '../../src/protocol/index.ts';
import {
  BARE_HEADER,
  decodeQueryResponse,
  decodeResult,
  encodeCommand,
  encodeQuery,
  type QueryResponse,
  type RegistryCommand,
  type RegistryQuery,
  type RegistryResult,
} from '../../src/registry/index.ts';

/** What a harness provides for calls to one chosen node. */
export interface NodeConnections {
  /** The initial members: other nodes may still belong to another cluster. */
  readonly ids: readonly string[];
  readonly environment: ClientEnvironment;
  /**
   * Whether a caller can be the program that embeds a node. If not, the harness is an anonymous
   * user, and needs permissions for everything but the workload's keys.
   */
  readonly hasPrograms: boolean;
  /** Whether all nodes' wall clocks are correct; false if the run skews one. */
  readonly hasTrueDates: boolean;
  open(id: string, events: EndpointEvents, asProgram: boolean): Channel;
  /**
   * How often the node's disk was rolled back to an older copy. The node itself cannot know what it
   * has lost.
   */
  rollbacksOf(id: string): number;
  /**
   * Restores a backup as a new cluster, and resolves to an id for its node. Absent if the harness
   * checks restored clusters by itself.
   */
  restore?(): Promise<string>;
}

export type Caller = 'guest' | 'program' | { readonly token: string };

const TIMEOUT_MS = 2_000;

/**
 * A client of one node. Its calls reject with a `HoldfastError`, also when the registry returns an
 * error result.
 */
export class SingleNode {
  readonly #connections: NodeConnections;
  readonly #id: string;
  readonly #caller: Caller;

  constructor(connections: NodeConnections, id: string, caller: Caller) {
    this.#connections = connections;
    this.#id = id;
    this.#caller = caller;
  }

  async propose<Type extends RegistryResult['type']>(
    type: Type,
    command: RegistryCommand,
  ): Promise<Extract<RegistryResult, { type: Type }>> {
    const bytes = await this.call({
      type: 'propose',
      command: encodeCommand(BARE_HEADER, command),
    });
    return expected(type, decodeResult(bytes, { command, node: '' }));
  }

  async query<Type extends QueryResponse['type']>(
    type: Type,
    query: RegistryQuery,
    consistency: Consistency,
  ): Promise<Extract<QueryResponse, { type: Type }>> {
    const bytes = await this.call({ type: 'query', query: encodeQuery(query), consistency });
    return expected(type, decodeQueryResponse(bytes));
  }

  async call(request: LinkRequest): Promise<Uint8Array> {
    const caller = this.#caller;
    const plain: OpenEndpoint = (id, events) =>
      this.#connections.open(id, events, caller === 'program');
    const login = typeof caller === 'string' ? plain : withLogin(plain, credentialsOf(caller)!);
    let rejection: HoldfastError | undefined;
    const open: OpenEndpoint = (id, events) =>
      login(id, {
        opened: (...args) => events.opened(...args),
        response: (response) => events.response(response),
        closed: (reason, code) => {
          if (code === 'not-logged-in') rejection = new HoldfastError(code, reason);
          events.closed(reason, code);
        },
      });
    const node = { address: this.#id, open, environment: this.#connections.environment };
    const { response } = await callOnce(node, request, TIMEOUT_MS).catch((error: unknown) => {
      throw rejection ?? error;
    });
    if (response.type === 'ok') return response.payload;
    throw new Error(`a ${request.type} got a response of type ${response.type}`);
  }
}

function expected<Found extends RegistryResult | QueryResponse, Type extends string>(
  type: Type,
  found: Found,
): Extract<Found, { type: Type }> {
  if (found.type === type) return found as Extract<Found, { type: Type }>;
  if (found.type !== 'error') throw new Error(`expected ${type}, but got ${found.type}`);
  const { code, message } = found;
  throw new HoldfastError(code, message);
}
