/** A small client of etcd's API in JSON. */
import { Agent, request, type IncomingMessage } from 'node:http';

interface Reply {
  readonly status: number;
  /** A string if the body is not JSON. */
  readonly body: object | string;
}

export interface JsonStream {
  readonly status: number;
  /** The next message. Rejects if there is none. */
  next(): Promise<Readonly<Record<string, unknown>>>;
  close(): void;
}

export interface JsonClient {
  /** Sends GET if there is no body. */
  readonly call: (path: string, body: object | undefined) => Promise<Reply>;
  readonly callText: (path: string, body: string) => Promise<Reply>;
  readonly open: (path: string, body: object | string) => Promise<JsonStream>;
  readonly close: () => void;
}

/** @param token as `Authenticate` returned it */
export function jsonClient(address: string, token?: string): JsonClient {
  const agent = new Agent({ keepAlive: true });
  const send = (path: string, body: string | undefined): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const method = body === undefined ? 'GET' : 'POST';
      const headers = token === undefined ? {} : { authorization: token };
      const sent = request(`http://${address}${path}`, { method, agent, headers }, resolve);
      sent.on('error', reject).end(body);
    });
  const callText = async (path: string, body: string | undefined): Promise<Reply> => {
    const response = await send(path, body);
    const text = Buffer.concat(await response.toArray()).toString();
    const isJson = response.headers['content-type']?.startsWith('application/json') === true;
    return { status: response.statusCode ?? 0, body: isJson ? (JSON.parse(text) as object) : text };
  };
  return {
    callText,
    call: (path, body) => callText(path, body && JSON.stringify(body)),
    open: async (path, body) => {
      const text = typeof body === 'string' ? body : JSON.stringify(body);
      return streamOf(await send(path, text));
    },
    close: () => agent.destroy(),
  };
}

function streamOf(response: IncomingMessage): JsonStream {
  const lines = linesOf(response);
  return {
    status: response.statusCode ?? 0,
    next: async () => {
      const { value, done = false } = await lines.next();
      if (done) throw new Error('the stream has ended');
      const { result, error } = JSON.parse(value as string) as Record<string, object>;
      if (result === undefined) throw new Error(JSON.stringify(error));
      return result as Readonly<Record<string, unknown>>;
    },
    close: () => response.destroy(),
  };
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string, void> {
  let rest = '';
  for await (const chunk of response) {
    const lines = (rest + String(chunk)).split('\n');
    rest = lines.pop()!;
    yield* lines;
  }
}
