/** A lock by socket or pipe name: one process at a time can bind it, and it is freed on exit. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { createServer } from 'node:net';

/** The size of `sun_path` in the address of a Unix socket on Linux. */
const ADDRESS_BYTES = 108;
/** open(2) of Linux. Closing such a descriptor keeps the POSIX locks of the process on the file. */
const O_PATH = 0o10000000;

export interface SystemName {
  /** Idempotent. */
  release(): Promise<void>;
}

/**
 * Claims the name for `path`, whose device and inode are `pathId`. Systems other than Linux and
 * Windows need none, since every process can take the kernel's lock there.
 *
 * @throws the system's error, with the code `EADDRINUSE` when the name is taken
 */
export async function claimName(path: string, pathId: string): Promise<SystemName> {
  const name = `holdfast-${pathId}`;
  if (process.platform === 'linux') return claimWithInode(path, `\0${name}`);
  if (process.platform === 'win32') return claimSocket(`\\\\.\\pipe\\${name}`);
  return { release: async () => undefined };
}

/**
 * Keeps the inode in use while the name is claimed. Otherwise Linux could reuse the inode of a
 * deleted store for a new one, which would find its name taken.
 */
async function claimWithInode(path: string, name: string): Promise<SystemName> {
  const inode = openSync(path, O_PATH);
  try {
    const claim = await claimAbstractName(name);
    let released: Promise<void> | undefined;
    return { release: () => (released ??= claim.release().then(() => closeSync(inode))) };
  } catch (error) {
    closeSync(inode);
    throw error;
  }
}

/**
 * Node.js 20 pads the name of an abstract socket with zeros, and Node.js 22 does not (libuv pull
 * request 4266). Linux treats the two as different names. Every version can bind the padded one.
 * The short one is claimed too where possible, because releases before 0.4.0 use it on Node.js 22.
 */
async function claimAbstractName(name: string): Promise<SystemName> {
  const padded = await claimSocket(pad(name)).catch((error: NodeJS.ErrnoException) => {
    // Bun rejects a name that fills the address.
    if (error.code !== 'EINVAL') throw error;
  });
  if (padded === undefined) return await claimSocket(name);
  try {
    const short = await claimSocket(name);
    return { release: async () => void (await Promise.all([short.release(), padded.release()])) };
  } catch (error) {
    if (await padsNames()) return padded;
    await padded.release();
    throw error;
  }
}

function pad(name: string): string {
  return name.padEnd(ADDRESS_BYTES, '\0');
}

/** Probes whether names are padded, since distributions link Node.js with other libuv versions. */
async function padsNames(): Promise<boolean> {
  const name = `\0holdfast-${randomUUID()}`;
  const [padded, short] = await Promise.allSettled([claimSocket(pad(name)), claimSocket(name)]);
  for (const claim of [padded, short]) {
    if (claim.status === 'fulfilled') await claim.value.release();
  }
  return padded.status === 'fulfilled' && short.status === 'rejected';
}

async function claimSocket(name: string): Promise<SystemName> {
  const server = createServer((socket) => socket.destroy());
  // `exclusive`, because a worker of node:cluster must not share the name with the others.
  server.listen({ path: name, exclusive: true });
  await once(server, 'listening');
  server.unref();
  const closed = once(server, 'close');
  return {
    release: async () => {
      server.close();
      await closed;
    },
  };
}
