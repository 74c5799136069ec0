/** The syntax of `--peers`, `--route` and `--discover`. */
import { usageError } from './exit.ts';

/** Matches `a:host:port` without a space, which YAML parses as one string instead of a mapping. */
const MISSING_BLANK = /^[^=:]+:[^:]+:\d+$/;

/** `a=host:port,b=host:port` as a record. */
export function parsePeers(text: string, option = '--peers'): Record<string, string> {
  const peers: Record<string, string> = {};
  for (const part of text.split(',')) {
    const at = part.indexOf('=');
    const id = part.slice(0, at).trim();
    const address = part.slice(at + 1).trim();
    if (at <= 0 || address === '') {
      const hint = MISSING_BLANK.test(part) ? "; in YAML write 'id: host:port', with a space" : '';
      throw usageError(`${option}: '${part}' is not id=host:port${hint}`);
    }
    if (Object.hasOwn(peers, id))
      throw usageError(`${option} names '${id}' twice: ids must be unique`);
    peers[id] = address;
  }
  return peers;
}
