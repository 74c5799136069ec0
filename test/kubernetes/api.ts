/** A small client of the API of Kubernetes. */
import type { ClientRequest, IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

/** The fields of objects and lists that the steps read. */
export interface ApiObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly continue?: string;
  };
  readonly items: readonly ApiObject[];
  readonly spec?: { readonly nodeName?: string; readonly holderIdentity?: string };
  readonly data?: Readonly<Record<string, string>>;
  /** The HTTP status code, if this object is a `Status`. */
  readonly code?: number;
}

export interface Watch {
  readonly events: readonly { readonly type: string; readonly object: ApiObject }[];
  close(): void;
}

export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(`${status} ${message}`);
    this.status = status;
  }
}

export class Api {
  readonly #port: number;
  readonly #token: string;
  readonly #agent: Agent;

  constructor(port: number, ca: string, token: string) {
    this.#port = port;
    this.#token = token;
    this.#agent = new Agent({ keepAlive: true, ca });
  }

  /** Rejects with an `ApiError` unless the status is one of success. */
  async text(method: string, path: string, body?: object, accept = '*/*'): Promise<string> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const json = body && JSON.stringify(body);
      const sent = this.#request(method, path, accept).on('response', resolve).on('error', reject);
      // Node.js adds no length to the body of a DELETE.
      if (json) sent.setHeader('content-length', Buffer.byteLength(json));
      sent.end(json);
    });
    const [content, status] = [await text(response), response.statusCode!];
    if (status < 300) return content;
    // A probe lists each check that has passed.
    const reason = content.replaceAll(/^\[\+.*\n/gm, '').slice(0, 400);
    throw new ApiError(status, `${method} ${path}: ${reason}`);
  }

  async call(method: string, path: string, body?: object): Promise<ApiObject> {
    return JSON.parse(await this.text(method, path, body)) as ApiObject;
  }

  get(path: string): Promise<ApiObject> {
    return this.call('GET', path);
  }

  /** Collects events until it is closed. It is not resumed, so a watch that breaks lacks some. */
  watch(path: string, resourceVersion: string): Watch {
    const events: Watch['events'][number][] = [];
    const begun = this.#request('GET', `${path}?watch=1&resourceVersion=${resourceVersion}`, '*/*');
    begun.on('response', (input) => {
      createInterface({ input })
        .on('line', (line) => line.endsWith('}') && events.push(JSON.parse(line) as never))
        .on('error', () => undefined);
    });
    begun.on('error', () => undefined).end();
    return { events, close: () => begun.destroy() };
  }

  /** The sum of the apiserver's samples whose lines match. */
  async metric(pattern: RegExp): Promise<number> {
    const lines = (await this.text('GET', '/metrics')).split('\n');
    const values = lines.filter((line) => pattern.test(line)).map((line) => line.split(' ').at(-1));
    return values.reduce((sum, value) => sum + Number(value), 0);
  }

  close(): void {
    this.#agent.destroy();
  }

  #request(method: string, path: string, accept: string): ClientRequest {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = { accept, 'content-type': type, authorization: `Bearer ${this.#token}` };
    const target = { host: '127.0.0.1', port: this.#port, agent: this.#agent };
    return request({ ...target, method, path, headers });
  }
}
