/**
 * Calls a state machine on behalf of tools that lack its definition. The node, which has the
 * definition, encodes the commands.
 */
import { HoldfastError } from '../../base/index.ts';
import { QueryKind } from '../../registry/schema/index.ts';
import type { ReadOptions } from '../api/keys.ts';
import type { NamedMachine, RawMachine, RawWork } from '../api/machines.ts';
import {
  Backlog,
  failedEffect,
  failedTimer,
  timerOf,
  type DeadLetter,
  type MachineTimer,
} from './backlog.ts';
import type {
  EffectItem,
  EncodedCommand,
  Inspected,
  Page,
  PageRequest,
  StateItem,
  StateProperty,
} from './inspection.ts';
import {
  decodeQueryResponse,
  decodeApplied,
  decodeMessage,
  encodeMessage,
  type Applied,
} from './messages.ts';

/** Maximum size in bytes of a page of timers or dead letters. The last item may exceed it. */
const MAX_PAGE_BYTES = 1 << 20;

/**
 * Returns a stand-in definition: `client.machine` turns it into a `MachineInspector` for the
 * machine `name`. `options` apply to all of the inspector's reads.
 */
export function inspectorOf(
  name: string,
  options: ReadOptions = {},
): NamedMachine<MachineInspector> {
  return { name, callsOver: (machine) => new MachineInspector(machine, options) };
}

export class MachineInspector {
  readonly raw: RawMachine;
  readonly backlog: Pick<Backlog<unknown, unknown>, 'retry' | 'discard'>;
  readonly #options: ReadOptions;

  constructor(machine: RawMachine, options: ReadOptions) {
    this.raw = machine;
    this.backlog = new Backlog(machine, undefined);
    this.#options = options;
  }

  properties(): Promise<readonly StateProperty[]> {
    return this.#ask(QueryKind.state, undefined);
  }

  entries(property: string, page: PageRequest): Promise<Page<StateItem>> {
    return this.#ask(QueryKind.state, { ...page, property });
  }

  effects(page: PageRequest): Promise<Page<EffectItem>> {
    return this.#ask(QueryKind.effects, page);
  }

  timers(page: PageRequest): Promise<Page<MachineTimer<unknown>>> {
    return this.#work('timers', page, async (work, command) => timerOf(work, await command()));
  }

  deadLetters(page: PageRequest): Promise<Page<DeadLetter<unknown, unknown>>> {
    return this.#work<DeadLetter<unknown, unknown>>('deadLetters', page, async (work, command) =>
      work.header.isEffect ? failedEffect(work) : failedTimer(work, await command()),
    );
  }

  async query(request: unknown): Promise<{ readonly result: unknown; readonly revision: number }> {
    const body = encodeMessage(QueryKind.own, request);
    const { payload, revision } = await this.raw.query(body, this.#options);
    return { result: decodeQueryResponse(payload), revision };
  }

  /**
   * Proposes a command given as JSON. The node first validates and encodes it with the machine's
   * definition, and determines the minimum machine version (`needs`), as a typed client would.
   */
  async propose(command: unknown): Promise<Applied<unknown> & { readonly revision: number }> {
    const { base64, needs } = await this.#ask<EncodedCommand>(QueryKind.encode, command);
    const body = Buffer.from(base64, 'base64');
    const { payload, revision } = await this.raw.propose({ body, needs });
    return { ...decodeApplied(payload), revision };
  }

  async #work<Item>(
    kind: 'timers' | 'deadLetters',
    { after, limit }: PageRequest,
    itemOf: (work: RawWork, command: () => Promise<unknown>) => Promise<Item>,
  ): Promise<Page<Item>> {
    // `#hasCodec` also rejects a misspelled machine name, which would otherwise give an empty list.
    const hasCodec = await this.#hasCodec();
    const items: Item[] = [];
    let [bytes, next] = [0, ''];
    for await (const work of this.raw.work(kind, { ...this.#options, after })) {
      if (items.length >= limit || bytes >= MAX_PAGE_BYTES) return { items, next };
      const { body } = work;
      items.push(
        await itemOf(work, async () => (hasCodec ? await this.#decode(body) : decodeMessage(body))),
      );
      bytes += body.length;
      next = work.cursor;
    }
    return { items };
  }

  /**
   * Asks the node to decode a command. Falls back to base64, since commands that the codec cannot
   * decode often become dead letters.
   */
  async #decode(body: Uint8Array): Promise<unknown> {
    try {
      return await this.#ask(QueryKind.decode, Buffer.from(body).toString('base64'));
    } catch (error) {
      if (!isInvalid(error)) throw error;
      return { base64: Buffer.from(body.subarray(1)).toString('base64') };
    }
  }

  /** Asks the node whether the machine has a custom command codec. */
  #hasCodec(): Promise<boolean> {
    return this.#ask(QueryKind.decode, undefined);
  }

  async #ask<T>(kind: number, request: unknown): Promise<T> {
    const { payload } = await this.raw.query(encodeMessage(kind, request), this.#options);
    const { result, error } = decodeQueryResponse(payload) as Inspected<T>;
    if (error === undefined) return result as T;
    const { code, message, issues } = error;
    throw new HoldfastError(code, message, issues === undefined ? {} : { issues });
  }
}

function isInvalid(error: unknown): boolean {
  const code = error instanceof HoldfastError ? error.code : undefined;
  return code === 'invalid-argument' || code === 'invalid-value';
}
