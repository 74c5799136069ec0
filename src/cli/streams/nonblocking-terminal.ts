/**
 * Non-blocking writes to a terminal. Node.js blocks while a terminal accepts no output, as after
 * Ctrl-S, which would stall the node.
 */
import { constants, openSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { unlessThrows } from '../../base/index.ts';

const TRY_AGAIN_MS = 100;

/**
 * Returns a non-blocking writer to the terminal behind `stream`, or `stream` itself if it is not a
 * terminal or cannot be reopened.
 */
export function nonblockingTerminal(
  stream: NodeJS.WriteStream & { readonly fd?: number },
): Writable {
  if (!stream.isTTY || process.platform === 'win32') return stream;
  const terminal = opened(`/proc/self/fd/${stream.fd}`) ?? opened('/dev/tty');
  return terminal === undefined ? stream : writerTo(terminal);
}

/**
 * Opens the terminal again in non-blocking mode. The inherited descriptor is left alone, since the
 * parent process shares it. `/dev/tty` is the wrong terminal if the output was redirected to
 * another one, so it is only the fallback: without `/proc`, and after `su`, when another user owns
 * the terminal.
 */
function opened(path: string): number | undefined {
  const { O_NOCTTY, O_NONBLOCK, O_WRONLY } = constants;
  return unlessThrows(() => openSync(path, O_WRONLY | O_NONBLOCK | O_NOCTTY));
}

function writerTo(terminal: number): Writable {
  const write = (bytes: Buffer, done: () => void): void => {
    let written = 0;
    try {
      while (written < bytes.length) written += writeSync(terminal, bytes, written);
      done();
    } catch (error) {
      const isBusy = Object(error).code === 'EAGAIN';
      // Retry on EAGAIN, without keeping the process alive. Any other error means that the terminal
      // is closed, so drop the bytes.
      if (isBusy) setTimeout(write, TRY_AGAIN_MS, bytes.subarray(written), done).unref();
      else done();
    }
  };
  return new Writable({ write: (bytes: Buffer, _encoding, done) => write(bytes, done) });
}
