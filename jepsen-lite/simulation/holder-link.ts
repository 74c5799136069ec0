/**
 * A client's link that reports when the client learns of a lock's grant, and when it begins to
 * release the lock. The cluster's state would not do: it shows a hold for two round trips longer.
 */
import type { CallOutcome, LinkCall } from '../../src/client/link/link.ts';
import type { WatchAttachment, WatchSubscriber } from '../../src/client/link/link.ts';
import { RetryingLink, type RetryingLinkOptions } from '../../src/client/link/retrying-link.ts';
import type { DecodedCommand } from '../../src/registry/schema/codec/command.ts';
import {
  decodeCommand,
  decodeQueryResponse,
  decodeResult,
  openedIn,
} from '../../src/registry/schema/index.ts';
import type { QueueEntryRef } from '../../src/registry/schema/index.ts';

export interface HolderEvents {
  granted(entry: QueueEntryRef): void;
  /** The client gives up those of its queue entries that `matches` accepts. */
  releasing(matches: (entry: QueueEntryRef) => boolean): void;
  /** The client begins to wait: for a timer of `ms`, or with 0 for a response. */
  awaits(ms: number): void;
}

export class HolderLink extends RetryingLink {
  readonly #events: HolderEvents;

  constructor(options: RetryingLinkOptions, events: HolderEvents) {
    super(options);
    this.#events = events;
  }

  override begin(call: LinkCall, outcome: CallOutcome): void {
    if (call.request.type === 'query') this.#events.awaits(0);
    if (call.request.type !== 'propose') return super.begin(call, outcome);
    const sent = decodeCommand(call.request.command);
    const { command } = sent;
    if (command.type === 'unlock') {
      this.#events.releasing(({ token }) => token === command.token);
    } else if (command.type === 'closeSession') {
      this.#events.releasing(({ session }) => session === command.session);
    } else {
      this.#events.awaits(0);
    }
    super.begin(call, {
      onResponse: (result) => {
        const { response } = result;
        const entry = response.type === 'ok' ? grantIn(sent, response.payload) : undefined;
        if (entry !== undefined) this.#events.granted(entry);
        outcome.onResponse(result);
      },
      failed: (error) => outcome.failed(error),
    });
  }

  /** A client that had to wait for a lock learns of the grant through a watch. */
  override watch(subscriber: WatchSubscriber): WatchAttachment {
    let awaited: QueueEntryRef | undefined;
    return super.watch({
      get wanted() {
        return subscriber.wanted;
      },
      request: (id) => {
        const request = subscriber.request(id);
        if (request.type === 'awaitGrant') awaited = request;
        return request;
      },
      response: (response) => {
        if (awaited !== undefined && response.type === 'ok') {
          const state = decodeQueryResponse(response.payload);
          if (state.type === 'lockPlace' && state.held) this.#events.granted(awaited);
        }
        subscriber.response(response);
      },
      detached: () => subscriber.detached?.(),
      ended: (error) => subscriber.ended(error),
    });
  }
}

/** The queue entry that the command's result reports as a holder, if any. */
function grantIn(
  { header, command }: DecodedCommand,
  payload: Uint8Array,
): QueueEntryRef | undefined {
  if (command.type !== 'lock' && !(command.type === 'put' && command.lock)) return undefined;
  const result = decodeResult(payload, { command, node: header.node });
  const name = command.type === 'lock' ? command.name : command.key;
  if (result.type === 'key') return result.view.lock && { name, ...result.view.lock };
  if (result.type !== 'lock' || !result.held) return undefined;
  return { name, session: openedIn(payload) ?? header.session, token: result.token };
}
