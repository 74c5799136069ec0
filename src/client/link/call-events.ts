/** Publishes the start and end of each client call on `node:diagnostics_channel`. */
import { channel } from 'node:diagnostics_channel';
import type { HoldfastError } from '../../base/index.ts';
import { publishGuarded } from '../../system/index.ts';
import { decodeCommand, decodeQuery } from '../../registry/schema/index.ts';
import type { CallOutcome, LinkResult, LinkRequest } from './link.ts';

/**
 * What the channels `holdfast:call:start` and `holdfast:call:end` publish: the same object for both
 * events of a call. The start is published in the asynchronous context of the caller.
 */
export interface CallEvent {
  /** The type of the command, query or request, such as `put`, `range` or `status`. */
  readonly operation: string;
  /**
   * The encoded command of a write; absent for other calls. Match it with the command in a node's
   * `CommandEvent` to correlate the two events.
   */
  readonly command?: Uint8Array;
  /** Why the call failed; set before the end event is published. */
  error?: HoldfastError;
}

const start = channel('holdfast:call:start');
const end = channel('holdfast:call:end');

export function areCallsObserved(): boolean {
  return start.hasSubscribers || end.hasSubscribers;
}

/** Wraps `outcome` to publish the call's events. Returns it unchanged if there is no subscriber. */
export function observed(request: LinkRequest, outcome: CallOutcome): CallOutcome {
  return areCallsObserved() ? new ObservedCall(request, outcome) : outcome;
}

class ObservedCall implements CallOutcome {
  readonly #event: CallEvent;
  readonly #outcome: CallOutcome;

  constructor(request: LinkRequest, outcome: CallOutcome) {
    this.#event = eventOf(request);
    this.#outcome = outcome;
    publishGuarded(start, this.#event);
  }

  onResponse(result: LinkResult): void {
    publishGuarded(end, this.#event);
    this.#outcome.onResponse(result);
  }

  failed(error: HoldfastError): void {
    this.#event.error = error;
    publishGuarded(end, this.#event);
    this.#outcome.failed(error);
  }
}

function eventOf(request: LinkRequest): CallEvent {
  if (request.type === 'propose') {
    const { command } = request;
    return { operation: decodeCommand(command).command.type, command };
  }
  return { operation: request.type === 'query' ? decodeQuery(request.query).type : request.type };
}
