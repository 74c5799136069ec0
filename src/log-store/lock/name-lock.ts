/** A lock by socket or pipe name: one process at a time can bind it, and it is freed on exit. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { createServer } from 'node:net';

/** The size of `sun_path` in the address of a Unix socket on Linux. */
const ADDRESS_BYTES = 108;
/**
 * The open(2) flag of Linux that only references a file. Closing such a descriptor, unlike any
 * other, does not release the process's POSIX locks on the file.
 */
const O_PATH = 0o10000000;

export interface SystemName {
  /** Frees the name. Idempotent. */
  release(): Promise<void>;
}

/**
 * Binds a socket or pipe name derived from `pathId`, the device and inode of `path`. Works on Linux
 * and Windows. Does nothing on other systems, which have no such names.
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
 * Claims the name, and keeps the inode of `path` open meanwhile. Otherwise Linux could reuse the
 * inode of a deleted store for a new store, which would find its name taken.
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
 * Binds an abstract socket under both its zero-padded and its short name, which Linux treats as
 * different. Node.js 20 always pads the name, and Node.js 22 does not (libuv pull request 4266).
 * Every version can bind the padded name. The short name is bound too where possible, because Bun
 * can bind only that one.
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

/**
 * Probes whether this runtime pads abstract socket names. Its version does not show that, since
 * distributions link Node.js with other libuv versions.
 */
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
