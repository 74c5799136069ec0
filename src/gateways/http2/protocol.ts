/** The constants of HTTP/2 (RFC 9113), and the error that ends a connection. */

export const FrameType = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const Flag = {
  endStream: 1,
  /** Marks the acknowledgement of SETTINGS or PING. */
  ack: 1,
  endHeaders: 4,
  padded: 8,
  priority: 32,
} as const;

export const Setting = {
  enablePush: 2,
  maxStreams: 3,
  initialWindow: 4,
  maxFrameBytes: 5,
  maxHeaderBytes: 6,
} as const;

export const ErrorCode = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  /** The peer causes too much work, or uses too much memory. */
  enhanceYourCalm: 11,
} as const;

/** The connection preface, which every client sends first. */
export const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
export const FRAME_HEADER_BYTES = 9;
/** The longest frame payload in both directions. It is the size that every peer must accept. */
export const MAX_PAYLOAD_BYTES = 16_384;
export const MAX_WINDOW: number = 2 ** 31 - 1;
/** The window of streams and connections until a side changes it. */
export const INITIAL_WINDOW = 65_535;

/** Ends the connection with this code. */
export class ConnectionError extends Error {
  readonly code: number;

  constructor(code: keyof typeof ErrorCode, message: string) {
    super(message);
    this.name = 'ConnectionError';
    this.code = ErrorCode[code];
  }
}
