/** HTTP responses, and how they are written. */
import type { HttpResponse } from '../../connections/index.ts';

export interface Reply {
  readonly status: number;
  readonly type: 'text/plain' | 'text/html' | 'application/json' | (string & {});
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export function text(status: number, body: string, headers?: Reply['headers']): Reply {
  const line = body.endsWith('\n') ? body : `${body}\n`;
  return { status, type: 'text/plain', body: line, ...(headers === undefined ? {} : { headers }) };
}

export function json(body: unknown, status = 200): Reply {
  return { status, type: 'application/json', body: JSON.stringify(body) };
}

/** An error that ends a request with this status. */
export class HttpError extends Error {
  readonly status: number;
  readonly headers: Reply['headers'];

  constructor(status: number, message: string, headers?: Reply['headers']) {
    super(message);
    this.status = status;
    this.headers = headers;
  }
}

/** Security headers: no other site may load a response as a script, or embed it in a page. */
export const SAFE_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
};

export function send(response: HttpResponse, reply: Reply): void {
  const body = Buffer.from(reply.body);
  const type = reply.type.includes(';') ? reply.type : `${reply.type}; charset=utf-8`;
  response.begin(reply.status, {
    'content-type': type,
    'content-length': String(body.length),
    ...reply.headers,
  });
  response.end(body);
}
