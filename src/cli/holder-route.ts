/** How a command reaches the holder of a store, which may be in another container. */
import { holderSocket, socketTo, type Holder } from '../log-store/lock/holder-file.ts';
import { setRoute, connectError } from '../protocol/index.ts';

/** Returns whether the holder lives, and lets a command reach it by its address. */
export async function routeToHolder(data: string, holder: Holder): Promise<boolean> {
  const socket = socketTo(data, holder);
  setRoute(holder.address, { socketPath: socket, portKey: holder.portKey });
  // The pid of another container means nothing here, even if the two share a network.
  if (socket === undefined && hasProcess(holder.pid)) return true;
  return (await connectError(holderSocket(data))) === undefined;
}

function hasProcess(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return Object(error).code !== 'ESRCH';
  }
}
