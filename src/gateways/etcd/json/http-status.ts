/** Maps gRPC status codes to HTTP status codes. */
import { STATUS_CODES } from 'node:http';
import { StatusCode, type Status } from '../grpc/index.ts';

const HTTP_STATUS: Readonly<Record<number, number>> = {
  [StatusCode.ok]: 200,
  [StatusCode.invalidArgument]: 400,
  [StatusCode.deadlineExceeded]: 504,
  [StatusCode.notFound]: 404,
  [StatusCode.permissionDenied]: 403,
  [StatusCode.resourceExhausted]: 429,
  [StatusCode.failedPrecondition]: 412,
  [StatusCode.outOfRange]: 400,
  [StatusCode.unimplemented]: 501,
  [StatusCode.unavailable]: 503,
  [StatusCode.unauthenticated]: 401,
};

export function httpStatusOf({ code }: Status): number {
  return HTTP_STATUS[code] ?? 500;
}

/**
 * The body of an error response. The text appears twice, since etcd releases name it differently.
 */
export function errorBody({ code, message }: Status): Uint8Array {
  return Buffer.from(JSON.stringify({ error: message, message, code }));
}

/** The last message of a stream that ended with an error. */
export function streamError(status: Status): Uint8Array {
  const code = httpStatusOf(status);
  const { code: grpc_code, message } = status;
  const error = { grpc_code, http_code: code, message, http_status: STATUS_CODES[code] };
  return Buffer.from(`${JSON.stringify({ error })}\n`);
}
