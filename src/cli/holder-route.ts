/** How a command reaches the holder of a store, which may be in another container. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { holderSocket, socketTo, type Holder } from '../log-store/lock/holder-file.ts';
import { setRoute, withShortPath } from '../protocol/index.ts';

/** Returns whether the holder lives, and lets a command reach it by its address. */
export async function routeToHolder(data: string, holder: Holder): Promise<boolean> {
  const socket = socketTo(data, holder);
  setRoute(holder.address, { socketPath: socket, portKey: holder.portKey });
  // The pid of another container means nothing here, even if the two share a network.
  return (socket === undefined && hasProcess(holder.pid)) || (await accepts(holderSocket(data)));
}

function hasProcess(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return Object(error).code !== 'ESRCH';
  }
}

async function accepts(path: string): Promise<boolean> {
  try {
    const probe = withShortPath(path, (short) => connect(short));
    await once(probe, 'connect');
    probe.destroy();
    return true;
  } catch {
    return false;
  }
}
