/** gRPC's use of HTTP/2 headers and trailers. */
import { encodeHeaders } from '../../http2/index.ts';
import { OK, type Status } from './status.ts';

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** Reads `grpc-timeout`, such as `100m`; undefined if it is absent or malformed. */
export function timeoutOf(header: string | undefined): number | undefined {
  if (header === undefined) return undefined;
  const [, digits, unit = ''] = /^(\d{1,8})([HMSmun])$/.exec(header) ?? [];
  return digits === undefined ? undefined : Math.ceil(Number(digits) * UNIT_MS[unit]!);
}

/**
 * Longer status messages are truncated: an escaped character takes up to nine bytes, and all
 * headers have to fit into one frame.
 */
const MAX_MESSAGE_CHARS = 1_500;
const COMMON = { ':status': '200', 'content-type': 'application/grpc' } as const;
/** The response headers, sent before the first message. */
export const RESPONSE: Uint8Array = encodeHeaders(COMMON);
const SUCCESS = encodeHeaders(trailersOf(OK));

/**
 * Encodes the trailers that end a call.
 * @param areOnly no message was sent, so this is a trailers-only response
 */
export function lastHeaders(status: Status, areOnly: boolean): Uint8Array {
  if (areOnly) return encodeHeaders({ ...COMMON, ...trailersOf(status) });
  return status === OK ? SUCCESS : encodeHeaders(trailersOf(status));
}

function trailersOf({ code, message }: Status): Record<string, string> {
  const status = { 'grpc-status': String(code) };
  return message === ''
    ? status
    : { ...status, 'grpc-message': escaped(message.slice(0, MAX_MESSAGE_CHARS)) };
}

/** Percent-encodes `%` and all characters other than printable ASCII. */
function escaped(message: string): string {
  return message.replace(/[^ -$&-~]+/gu, (text) =>
    [...Buffer.from(text)].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''),
  );
}
