import { type HoldfastError, oneLine, shownRejection } from '../../base/index.ts';
import type { CallTiming, Environment, RaftNode } from '../../node/index.ts';
import type { Request, Response } from '../../protocol/index.ts';
import { decodeResult, denialIn, splitOpened } from '../../registry/index.ts';
import { describeClient, type ConnectedClient } from '../requests/connected-client.ts';
import type { ServiceLimits } from '../limits.ts';
import type { OpenCall, OpenRequest } from '../requests/open-request.ts';
import { readCommand } from '../requests/read-command.ts';
import { errorOfRejection } from '../requests/request-rules.ts';
import { LogRateLimit } from './log-rate-limit.ts';
import { describeStages, describeRequest } from './slow-request.ts';

type LogEnvironment = Pick<Environment, 'log' | 'setTimer'>;
type TimedNode = Pick<RaftNode, 'clock' | 'isOverloaded'>;

/** Logs every operator action. Also logs slow and denied requests, subject to a rate limit. */
export class RequestLog {
  readonly #environment: LogEnvironment;
  readonly #node: TimedNode;
  readonly #clock: CallTiming;
  readonly #slowMs: number;
  readonly #slow: LogRateLimit;
  readonly #denied: LogRateLimit;

  constructor(
    environment: LogEnvironment,
    node: TimedNode,
    { slowRequestMs }: Pick<ServiceLimits, 'slowRequestMs'>,
  ) {
    this.#environment = environment;
    this.#node = node;
    this.#clock = node.clock;
    this.#slow = new LogRateLimit(environment, 'slow requests');
    this.#denied = new LogRateLimit(environment, 'denied requests');
    this.#slowMs = slowRequestMs === 0 ? Infinity : slowRequestMs;
  }

  /**
   * Logs a finished request if it was an operator action, denied or slow. Its duration is `#clock`
   * minus `open.begunAt`, which is meaningless for a request served at once, such as `status`.
   */
  ended(open: OpenRequest, response: Response, client: ConnectedClient): void {
    const error = response.type === 'error' ? response : denialOfOpening(open, response);
    if (open.type === 'call' && open.action !== undefined) {
      this.#acted(open.action, open, response, client);
    } else if (error?.code === 'denied') {
      this.#wasDenied(open, shownRejection(error.message), client);
    } else if (open.type === 'call' && this.#clock.hasPassed(this.#slowMs, open.begunAt)) {
      this.#wasSlow(open, response, client);
    }
  }

  /** Cancels the rate limiters' timers. Call it after the last request has ended. */
  close(): void {
    this.#slow.close();
    this.#denied.close();
  }

  #acted(action: string, open: OpenCall, response: Response, client: ConnectedClient): void {
    const failure = failureIn(response, open.request);
    const result =
      failure === undefined ? 'done' : `${failure.code}: ${shownRejection(failure.message)}`;
    const line = `${describeClient(client)} asked to ${action}: ${result}`;
    this.#environment.log('info', oneLine(line));
  }

  #wasDenied(open: OpenRequest, why: string, client: ConnectedClient): void {
    if (!this.#denied.take()) return;
    const what = open.type === 'call' ? describeRequest(open.request) : open.type;
    this.#environment.log('warn', oneLine(`denied: ${what} by ${describeClient(client)}: ${why}`));
  }

  #wasSlow(open: OpenCall, response: Response, client: ConnectedClient): void {
    // Never log these two as slow: `status` is served at once without being timed, and a diagnostic
    // runs for as long as its sender requests.
    if (open.request.type === 'status' || open.request.type === 'examine') return;
    if (this.#node.isOverloaded === true || !this.#slow.take()) return;
    const what = `${describeRequest(open.request)} by ${describeClient(client)}`;
    const stages = describeStages(open, this.#clock);
    const failure = failureIn(response, open.request);
    const failed = failure === undefined ? '' : `; it failed: ${failure.code}`;
    this.#environment.log('warn', `slow request: ${what} took ${stages}${failed}`, true);
  }
}

/** The denial of an opening command is no error response, since its client needs the session. */
function denialOfOpening(open: OpenRequest, response: Response): HoldfastError | undefined {
  const isResult =
    response.type === 'ok' && open.type === 'call' && open.request.type === 'propose';
  const opened = isResult ? splitOpened(response.payload) : undefined;
  const denial = opened && denialIn(opened.result);
  return denial && errorOfRejection(denial);
}

/**
 * Returns a request's failure, if any: an error response from the node, or a rejection by the
 * registry inside the command's result.
 */
function failureIn(
  response: Response,
  request: Request,
): { readonly code: string; readonly message: string } | undefined {
  if (response.type === 'error') return response;
  if (response.type !== 'ok' || request.type !== 'propose') return undefined;
  const sent = readCommand(request.command);
  // A batch has no overall failure: each of its commands has its own result.
  if (sent?.command.type === 'joined') return undefined;
  const command = sent && { command: sent.command, node: sent.header.node };
  const result = decodeResult(response.payload, command);
  return result.type === 'error' ? result : undefined;
}
