/** Strips the structured `fields` from errors, at the levels that have none. */
import { supports } from '../../../base/index.ts';
import type { RegistryError } from '../types.ts';

/**
 * Strips the `fields` from an error if the cluster's level predates them. Other results pass as is.
 */
export function atLevel<T extends { readonly type: string }>(
  result: T | RegistryError,
  level: number,
): T | RegistryError {
  return !supports(level, 'errorFields') && isError(result) ? withoutFields(result) : result;
}

function isError(result: { readonly type: string }): result is RegistryError {
  return result.type === 'error';
}

function withoutFields({ type, code, message }: RegistryError): RegistryError {
  return { type, code, message };
}
