/** Adapts responses to clients of earlier releases. */
import type { Response } from '../../protocol/index.ts';
import { encodedWithoutFields, resultsWithoutFields } from '../../registry/index.ts';
import type { OpenRequest } from './open-request.ts';

/**
 * Strips the structured error fields from the registry results in a payload, which older clients
 * cannot decode. An error response keeps its fields, since older clients skip them there.
 */
export function withoutErrorFields(open: OpenRequest | undefined, response: Response): Response {
  if (response.type !== 'ok') return response;
  const type = open?.type === 'call' ? open.request.type : open?.type;
  if (type === 'propose') return { ...response, payload: resultsWithoutFields(response.payload) };
  if (type !== 'query' && type !== 'grant') return response;
  return { ...response, payload: encodedWithoutFields(response.payload) };
}
