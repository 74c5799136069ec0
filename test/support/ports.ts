/**
 * Free ports for servers that cannot listen at port 0, because their address is needed before they
 * start, or again after a restart.
 *
 * The ports are below the ephemeral range, so no outgoing connection takes one while its node is
 * down. A process claims a block of them by listening at its first port, so parallel tests get
 * different ones. `test/compat/addresses.mjs` claims the same blocks in the same way.
 */
import { createServer, type Server } from 'node:net';

const FIRST_PORT = 12_000;
const BLOCK_PORTS = 32;
const BLOCKS = 240;
/** A process gives up its older blocks: their servers listen by now, or have ended. */
const KEPT_BLOCKS = 5;
const MAX_TRIES = 1_000;

const claims: Server[] = [];
let block = Math.floor(Math.random() * BLOCKS);
/** The ports of the newest block that have not been handed out. */
let unused: number[] = [];
let previousCall: Promise<unknown> = Promise.resolve();

/** Resolves to undefined if the port is taken. */
function listening(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).unref();
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined)).listen(port, '127.0.0.1', () => resolve(server));
  });
}

async function isFree(port: number): Promise<boolean> {
  const server = await listening(port);
  server?.close();
  return server !== undefined;
}

async function claimNextBlock(): Promise<void> {
  block = (block + 1) % BLOCKS;
  const first = FIRST_PORT + block * BLOCK_PORTS;
  const claim = await listening(first);
  if (claim === undefined) return;
  if (claims.push(claim) > KEPT_BLOCKS) claims.shift()!.close();
  unused = Array.from({ length: BLOCK_PORTS - 1 }, (_, at) => first + 1 + at);
}

async function take(count: number): Promise<number[]> {
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const ports = unused.splice(0, count);
    if (ports.length < count) await claimNextBlock();
    else if ((await Promise.all(ports.map(isFree))).every(Boolean)) return ports;
  }
  throw new Error(`found no ${count} free ports in a row`);
}

/** Resolves to at most 31 consecutive ports that are free on 127.0.0.1. */
export function freePorts(count: number): Promise<number[]> {
  const ports = previousCall.then(() => take(count));
  previousCall = ports.catch(() => {});
  return ports;
}

/** Like `freePorts`, in the form `127.0.0.1:PORT`. */
export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
}

/** Resolves to a value of the option `discover` with nine free ports. */
export async function freeRange(): Promise<string> {
  const ports = await freePorts(9);
  return `local:${ports[0]}-${ports.at(-1)}`;
}
