/** Sends requests to the node that served the page. */
import { setText } from './address.ts';
import type { Text } from './data.ts';

const TIMEOUT_MS = 8_000;
/** The delay before a denied request is repeated. */
export const DENIED_MS = 5_000;

/** The node rejected the request. The message is the node's own. */
export class Rejection extends Error {
  readonly status: number;
  /** Whether the write of the request may have been applied, or may still be. */
  readonly isInDoubt: boolean;

  constructor({ status, headers }: Response, message: string) {
    super(message);
    this.status = status;
    // A proxy's error has no outcome, and may come after the node has got the request.
    const outcome = headers.get('holdfast-outcome');
    this.isInDoubt = outcome === null ? status >= 500 : outcome === 'unknown';
  }

  /** The request lacks a login. */
  get isGuest(): boolean {
    return this.status === 401;
  }

  /** The user lacks a permission. */
  get isDenied(): boolean {
    return this.status === 403;
  }
}

/** No response came: the node has stopped, or the network is down. */
export class NoResponse extends Error {}

export type Fields = Readonly<Record<string, Text | readonly Text[] | number | undefined>>;

/** @throws Rejection, NoResponse */
export async function ask<T>(route: string, fields: Fields = {}): Promise<T> {
  return await send('GET', route, fields);
}

/** @throws Rejection, NoResponse */
export async function send<T>(
  method: 'GET' | 'PUT' | 'DELETE',
  route: string,
  fields: Fields,
  body?: unknown,
): Promise<T> {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    for (const one of [value ?? []].flat()) {
      setText(query, name, typeof one === 'number' ? `${one}` : one);
    }
  }
  const text = query.toString();
  const url = `ui/${route}${text === '' ? '' : `?${text}`}`;
  return JSON.parse(await responseTo(method, url, body)) as T;
}

/** @throws Rejection, NoResponse */
export async function post(route: 'login' | 'logout', body: unknown): Promise<void> {
  await responseTo('POST', route, body);
}

async function responseTo(method: string, url: string, body: unknown): Promise<string> {
  const { response, text } = await fetched(url, {
    method,
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(body !== undefined && {
      body: JSON.stringify(body),
      headers: { 'content-type': 'application/json' },
    }),
  });
  if (response.ok) return text;
  const silent = `The node or a proxy responded with status ${response.status}. See their logs.`;
  throw new Rejection(response, text.trim().slice(0, 1000) || silent);
}

async function fetched(
  url: string,
  options: RequestInit,
): Promise<{ readonly response: Response; readonly text: string }> {
  try {
    const response = await fetch(url, options);
    return { response, text: await response.text() };
  } catch (error) {
    throw new NoResponse(error instanceof Error ? error.message : String(error));
  }
}
