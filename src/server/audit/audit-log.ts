/** The audit log has one line of JSON for each write of a client, and for each failed login. */
import type { HoldfastError } from '../../base/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { Request, Response } from '../../protocol/index.ts';
import {
  decodeResult,
  isRejection,
  commandsInBatch,
  revisionIn,
  splitResults,
  useOfCommand,
  withoutLogin,
  type KeyRange,
} from '../../registry/index.ts';
import { hostOf } from '../../wire/index.ts';
import type { LoginAttempt, LoginAudit, LoginClient } from '../auth/failed-logins.ts';
import type { ConnectedClient } from '../requests/connected-client.ts';
import type { OpenRequest } from '../requests/open-request.ts';
import { nodeAction } from '../requests/operator-actions.ts';
import { readCommand, readQuery } from '../requests/read-command.ts';
import type { AuditFile } from './audit-file.ts';
import { changedNames, readNames, requestName, textJson } from './command-names.ts';
import { FailureRateLimit } from './failure-rate-limit.ts';

type ErrorResponse = Extract<Response, { type: 'error' }>;

const NOT_LOGGED_IN = ',"result":"not-logged-in"';

export class AuditLog implements LoginAudit {
  readonly metrics: readonly Metric[];
  readonly #file: Pick<AuditFile, 'append'>;
  readonly #date: () => number;
  /** Caches the JSON fields that identify each client. */
  readonly #clients = new WeakMap<ConnectedClient, string>();
  readonly #failures = new FailureRateLimit((omitted) => {
    this.#file.append(`{"time":"${this.#now()}","request":"login","omittedLines":${omitted}}`);
  });
  /** The last timestamp that was formatted. `#time` caches its text, which many lines share. */
  #at = NaN;
  #time = '';

  constructor(file: Pick<AuditFile, 'append' | 'metrics'>, date: () => number) {
    this.metrics = file.metrics;
    this.#file = file;
    this.#date = date;
  }

  /**
   * Logs a request that has received its final response. For a cancelled request, this is called
   * again once the result is known.
   */
  ended(open: OpenRequest, response: Response, client: ConnectedClient): void {
    if (open.type === 'backup') this.#write(client, 'backup', '', resultOf(response));
    if (open.type !== 'call') return;
    const { request } = open;
    const failure = response.type === 'error' ? response : undefined;
    if (failure?.code === 'aborted') return;
    if (request.type === 'propose') {
      const payload = response.type === 'ok' ? response.payload : undefined;
      this.#proposed(request.command, failure ?? payload, open.action, client);
      return;
    }
    if (request.type === 'query' && client.auditsReads === true) {
      this.#asked(request.query, response, client);
      return;
    }
    const action = open.action ?? nodeAction(request);
    if (action !== undefined) {
      this.#write(client, request.type, actionJson(action), resultOf(response));
    }
  }

  /** Logs the start of a watch, if this client's reads are audited. */
  watches({ start, end }: KeyRange, client: ConnectedClient): void {
    if (client.auditsReads !== true) return;
    this.#write(client, 'watch', readNames({ type: 'watch', start, end }), ',"result":"done"');
  }

  /** Logs a request that was rejected before any work began. */
  rejected(request: Request, { code }: HoldfastError, client: ConnectedClient): void {
    const action = nodeAction(request);
    this.#write(client, request.type, actionJson(action), `,"result":"${code}"`);
  }

  /**
   * Logs a failed login, subject to the rate limit. The caller has redacted secrets from `name`.
   */
  loginFailed({ method, name }: LoginAttempt, result: string, client: LoginClient): void {
    const tried = `,"way":"${method}"${name === '' ? '' : `,"name":${textJson(name)}`}`;
    const who = { program: undefined, ...client };
    if (this.#withinBudget(who)) this.#append(who, 'login', tried, `,"result":${textJson(result)}`);
  }

  /**
   * Logs how many lines about failed logins the rate limit has omitted. Call it before the file is
   * closed.
   */
  close(): void {
    this.#failures.endWindow();
  }

  #asked(bytes: Uint8Array, response: Response, client: ConnectedClient): void {
    const query = readQuery(bytes);
    const names = query === undefined ? '' : readNames(query);
    // Skip queries that name no key or other data: they only read cluster statistics and lists.
    if (query !== undefined && names !== '') {
      this.#write(client, requestName(query), names, resultOf(response));
    }
  }

  #proposed(
    bytes: Uint8Array,
    result: Uint8Array | ErrorResponse | undefined,
    action: string | undefined,
    client: ConnectedClient,
  ): void {
    // Do not log the commands of a batch separately if the registry rejects the batch as a whole:
    // it may be malformed, for example nested.
    const parts =
      useOfCommand(withoutLogin(bytes)) === 'refused' ? undefined : commandsInBatch(bytes);
    if (parts === undefined) {
      this.#commanded(bytes, result, action, client);
      return;
    }
    const results = result instanceof Uint8Array ? splitResults(result, parts.length) : [];
    for (const [i, part] of parts.entries()) {
      this.#commanded(part, results[i] ?? result, undefined, client);
    }
  }

  #commanded(
    bytes: Uint8Array,
    response: Uint8Array | ErrorResponse | undefined,
    action: string | undefined,
    client: ConnectedClient,
  ): void {
    const isResult =
      response instanceof Uint8Array && response.length > 0 && !isRejection(response);
    const sent = readCommand(bytes, isResult);
    if (sent === undefined || sent.command.type === 'joined') {
      this.#write(client, 'unreadable', '', resultJson(response));
      return;
    }
    const { command, header } = sent;
    // Skip decoding the result of a put, the most common command: the key to log does not depend on
    // it.
    const result =
      isResult && command.type !== 'put'
        ? decodeResult(response, { command, node: header.node })
        : undefined;
    const names = changedNames(command, result, client.auditsReads === true);
    if (names === undefined) return;
    this.#write(client, requestName(command), names + actionJson(action), resultJson(response));
  }

  #write(client: ConnectedClient, request: string, what: string, result: string): void {
    if (result !== NOT_LOGGED_IN || this.#withinBudget(client)) {
      this.#append(client, request, what, result);
    }
  }

  #withinBudget({ pageAt = '', address = pageAt }: ConnectedClient): boolean {
    return this.#failures.take(hostOf(address) ?? address);
  }

  #append(client: ConnectedClient, request: string, what: string, result: string): void {
    const who = this.#clients.get(client) ?? this.#describe(client);
    this.#file.append(`{"time":"${this.#now()}"${who},"request":"${request}"${what}${result}}`);
  }

  #describe(client: ConnectedClient): string {
    const { address = client.pageAt, program, software, user, certificateNames } = client;
    const [certificate] = certificateNames;
    let json = user === undefined ? '' : `,"user":${textJson(user)}`;
    if (certificate !== undefined) json += `,"certificate":${textJson(certificate)}`;
    if (program !== undefined) {
      const { name, host, pid } = program;
      json += `,"client":${textJson(name)},"host":${textJson(host)},"pid":${pid}`;
    }
    if (software !== undefined) json += `,"client":${textJson(software)}`;
    if (address !== undefined) json += `,"address":${textJson(address)}`;
    this.#clients.set(client, json);
    return json;
  }

  #now(): string {
    const now = this.#date();
    if (now !== this.#at) {
      this.#at = now;
      this.#time = new Date(now).toISOString();
    }
    return this.#time;
  }
}

function actionJson(action: string | undefined): string {
  return action === undefined ? '' : `,"action":${textJson(action)}`;
}

/** The JSON fields for a command's result, or for the node's error. */
function resultJson(result: Uint8Array | ErrorResponse | undefined): string {
  if (result === undefined) return '';
  if (!(result instanceof Uint8Array)) return failureJson(result);
  // An empty result means that the real one did not fit into the response. The client gets it by
  // retrying the command.
  if (result.length === 0) return ',"result":"unknown"';
  if (!isRejection(result)) return `,"revision":${revisionIn(result)},"result":"done"`;
  const rejection = decodeResult(result);
  return rejection.type === 'error' ? `,"result":"${rejection.code}"` : '';
}

function resultOf(response: Response): string {
  return response.type === 'error' ? failureJson(response) : ',"result":"done"';
}

/** The outcome `unknown` means that the request may have been applied despite the error. */
function failureJson({ code, outcome }: ErrorResponse): string {
  return `,"result":${textJson(code)}${outcome === 'unknown' ? ',"outcome":"unknown"' : ''}`;
}
