/** Adapts responses to clients of earlier releases. */
import type { Response } from '../../protocol/index.ts';
import { encodedWithoutFields, resultsWithoutFields } from '../../registry/index.ts';
import type { OpenRequest } from './open-request.ts';

/**
 * Removes the fields from the registry's errors in a payload. Older clients skip the fields at the
 * end of an error response, so those stay.
 */
export function withoutErrorFields(open: OpenRequest | undefined, response: Response): Response {
  if (response.type !== 'ok') return response;
  const type = open?.type === 'call' ? open.request.type : open?.type;
  if (type === 'propose') return { ...response, payload: resultsWithoutFields(response.payload) };
  if (type !== 'query' && type !== 'grant') return response;
  return { ...response, payload: encodedWithoutFields(response.payload) };
}
