/** Leads the warnings that arise outside of a node to its option `log`. */
import { systemClientEnvironment, type ClientEnvironment } from '../client/index.ts';
import type { NodeLogger } from '../node/index.ts';

/** Returns the environment of a node's client. Without `log`, it warns as any client does. */
export function loggingTo(
  log: NodeLogger,
  environment: ClientEnvironment = systemClientEnvironment,
): ClientEnvironment {
  return {
    ...environment,
    warn: (text, fields) => (log.isRedirected ? log : environment).warn?.(text, fields),
  };
}

/**
 * Copies Holdfast's process warnings that have a code, since those belong to no client. Returns a
 * function that ends this.
 */
export function copyProcessWarnings(log: NodeLogger): () => void {
  const copy = ({ name, code, message }: NodeJS.ErrnoException): void => {
    if (name === 'HoldfastWarning' && code !== undefined) log.warn(message);
  };
  process.on('warning', copy);
  return () => process.off('warning', copy);
}
