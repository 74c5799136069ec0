/** Detects whether this process was started with `nohup`. */
import { basename } from 'node:path';
import { systemText } from '../system/system-text.ts';

/**
 * Whether this process was started with SIGHUP ignored. Node.js resets that at startup, so it is
 * inferred from any one of three traces of `nohup`: its name in the variable `_`, a write-only
 * stdin (GNU), or a parent that also ignores the signal.
 */
export function ignoresHangUp(): boolean {
  if (basename(process.env['_'] ?? '') === 'nohup') return true;
  const flags = /^flags:\s*([0-7]+)/m.exec(systemText('/proc/self/fdinfo/0'))?.[1];
  if (flags !== undefined && (Number.parseInt(flags, 8) & ACCESS_MODE) === WRITE_ONLY) return true;
  const ignored = /^SigIgn:\s*([0-9a-f]+)/m.exec(systemText(`/proc/${process.ppid}/status`))?.[1];
  // The lowest bit stands for signal 1, which is SIGHUP.
  return ignored !== undefined && (Number.parseInt(ignored.slice(-1), 16) & 1) === 1;
}

const ACCESS_MODE = 3;
const WRITE_ONLY = 1;
