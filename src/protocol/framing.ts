/** Puts requests and responses into the frames of a client's connection. */
import { FIRST_FREE_KIND, type FrameTarget } from '../wire/index.ts';
import { requestPayload, writeRequestFields } from './request-codec.ts';
import type { Request, Response } from './requests.ts';
import { responsePayload, writeResponseFields } from './response-codec.ts';

/** The frame type that carries a client's request. */
export const REQUEST_FRAME: number = FIRST_FREE_KIND;
/** The frame type that carries a node's response. */
export const RESPONSE_FRAME: number = FIRST_FREE_KIND + 1;

/**
 * Adds a request to the sender's next write. Large payloads are not copied, so they must not change
 * until they are sent. Returns the frame's size, or 0 when it exceeds the limit and was left out.
 */
export function frameRequest(frames: FrameTarget, request: Request): number {
  writeRequestFields(frames.begin(), request);
  return frames.end(REQUEST_FRAME, requestPayload(request));
}

/** Like `frameRequest`, for a response. */
export function frameResponse(frames: FrameTarget, response: Response): number {
  writeResponseFields(frames.begin(), response);
  return frames.end(RESPONSE_FRAME, responsePayload(response));
}
