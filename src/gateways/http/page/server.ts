/** Sends requests to the node that served the page. */
import { setText } from './address.ts';
import type { Text } from './data.ts';

const TIMEOUT_MS = 8_000;
/** The delay before a denied request is repeated. */
export const DENIED_MS = 5_000;

/** The node rejected the request. The message is the node's own. */
export class Rejection extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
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

export type Fields = Readonly<Record<string, Text | number | undefined>>;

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
    if (value !== undefined) setText(query, name, typeof value === 'number' ? `${value}` : value);
  }
  const text = query.toString();
  const response = await responseTo(method, `ui/${route}${text === '' ? '' : `?${text}`}`, body);
  return (await response.json()) as T;
}

/** @throws Rejection, NoResponse */
export async function post(route: 'login' | 'logout', body: unknown): Promise<void> {
  await responseTo('POST', route, body);
}

async function responseTo(method: string, url: string, body: unknown): Promise<Response> {
  const response = await fetched(url, {
    method,
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(body !== undefined && {
      body: JSON.stringify(body),
      headers: { 'content-type': 'application/json' },
    }),
  });
  if (response.ok) return response;
  throw new Rejection(response.status, await reasonOf(response));
}

async function fetched(url: string, options: RequestInit): Promise<Response> {
  try {
    return await fetch(url, options);
  } catch (error) {
    throw new NoResponse(error instanceof Error ? error.message : String(error));
  }
}

async function reasonOf(response: Response): Promise<string> {
  const text = (await response.text()).trim().slice(0, 1000);
  return text || `The node or a proxy responded with status ${response.status}. See their logs.`;
}
