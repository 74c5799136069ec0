/**
 * A progress line on stderr: redrawn in place on a terminal, printed every few seconds elsewhere.
 */
const TERMINAL_INTERVAL_MS = 200;
const PLAIN_INTERVAL_MS = 5000;

export interface Progress {
  /** Shows `line()` as the progress line, unless the previous update was too recent. */
  update(line: () => string): void;
  /** Prints the final progress line. On a terminal it replaces the previous one. */
  end(line: string): void;
  /** On a terminal, erases the progress line. */
  clear(): void;
}

export function startProgress(): Progress {
  const terminal = process.stderr.isTTY;
  const interval = terminal ? TERMINAL_INTERVAL_MS : PLAIN_INTERVAL_MS;
  let last = performance.now();
  return {
    update: (line) => {
      const now = performance.now();
      if (now - last < interval) return;
      last = now;
      process.stderr.write(terminal ? `\r\u001b[K${line()}` : `${line()}\n`);
    },
    end: (line) => {
      process.stderr.write(terminal ? `\r\u001b[K${line}\n` : `${line}\n`);
    },
    clear: () => {
      if (terminal) process.stderr.write('\r\u001b[K');
    },
  };
}
