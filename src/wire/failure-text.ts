/** Describes why a connection could not be made. */
import { messageOf } from '../base/index.ts';
import { dateNow } from '../system/index.ts';

/** OpenSSL's errors about a certificate's validity period, which a wrong clock also causes. */
const VALIDITY_ERRORS: ReadonlySet<unknown> = new Set(['CERT_NOT_YET_VALID', 'CERT_HAS_EXPIRED']);

/**
 * Formats a socket error as one line. A host name with several addresses yields one error for each
 * address, and these are joined.
 */
export function failureText(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(failureText).join('; ');
  const message = messageOf(error);
  const isAboutTime = VALIDITY_ERRORS.has(Object(error).code);
  if (!isAboutTime) return message;
  const now = new Date(dateNow()).toISOString();
  return `${message}, or the clock of this machine is wrong: it shows ${now}`;
}
