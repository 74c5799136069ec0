/** Standard output and standard error as the destination of audit lines. */
import type { Writable } from 'node:stream';

/** Where audit lines are written. A `FileHandle` has these methods. */
export interface AuditSink {
  write(bytes: Buffer, from: number): Promise<{ readonly bytesWritten: number }>;
  close(): Promise<void>;
}

const STANDARD_OUTPUT = /^(?:-|\/dev\/stdout|\/(?:dev|proc\/self)\/fd\/1)$/;
const STANDARD_ERROR = /^(?:\/dev\/stderr|\/(?:dev|proc\/self)\/fd\/2)$/;

/**
 * Returns a sink if the path names stdout or stderr, otherwise undefined. The sink uses the
 * process's own stream instead of a second file descriptor, so that an audit line never lands
 * inside a line of the node's log.
 */
export function standardStream(path: string): AuditSink | undefined {
  if (STANDARD_OUTPUT.test(path)) return sinkOf(process.stdout);
  return STANDARD_ERROR.test(path) ? sinkOf(process.stderr) : undefined;
}

/**
 * A listener that keeps an `error` event from crashing the process. The error is not lost: the
 * callback of `write` receives it too.
 */
function ignore(): void {}

function sinkOf(stream: Writable): AuditSink {
  stream.on('error', ignore);
  return {
    write: (bytes, from) =>
      new Promise((resolve, reject) => {
        stream.write(bytes.subarray(from), (error) => {
          if (error) reject(error);
          else resolve({ bytesWritten: bytes.length - from });
        });
      }),
    close: () => {
      stream.off('error', ignore);
      return Promise.resolve();
    },
  };
}
