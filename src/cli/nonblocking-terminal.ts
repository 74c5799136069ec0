/**
 * Writes to a terminal without waiting for it. Node.js itself stands still while a terminal takes
 * nothing, as after Ctrl-S, and so would a node.
 */
import { constants, openSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';

const TRY_AGAIN_MS = 100;

/** The terminal behind `stream`; `stream` itself if that is no terminal, or cannot be opened. */
export function patientTerminal(stream: NodeJS.WriteStream & { readonly fd?: number }): Writable {
  if (!stream.isTTY || process.platform === 'win32') return stream;
  const terminal = opened(`/proc/self/fd/${stream.fd}`) ?? opened('/dev/tty');
  return terminal === undefined ? stream : writerTo(terminal);
}

/**
 * Opened anew, since the parent of this process shares the stream, and may not expect that it does
 * not wait. `/dev/tty` is another terminal if the output was sent to one. It is for systems without
 * `/proc`, and after `su`, when the terminal belongs to another user.
 */
function opened(path: string): number | undefined {
  const { O_NOCTTY, O_NONBLOCK, O_WRONLY } = constants;
  try {
    return openSync(path, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    return undefined;
  }
}

function writerTo(terminal: number): Writable {
  const write = (bytes: Buffer, done: () => void): void => {
    let written = 0;
    try {
      while (written < bytes.length) written += writeSync(terminal, bytes, written);
      done();
    } catch (error) {
      const isBusy = error instanceof Error && 'code' in error && error.code === 'EAGAIN';
      // A terminal that was closed takes nothing more. What waits keeps no process alive.
      if (isBusy) setTimeout(write, TRY_AGAIN_MS, bytes.subarray(written), done).unref();
      else done();
    }
  };
  return new Writable({ write: (bytes: Buffer, _encoding, done) => write(bytes, done) });
}
