/** gRPC status codes. */
export const StatusCode = {
  ok: 0,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** How a call ended. */
export interface Status {
  readonly code: number;
  /** The error text; empty after a success. */
  readonly message: string;
}

export const OK: Status = { code: StatusCode.ok, message: '' };

/** An error that ends its call with this gRPC status. */
export class StatusError extends Error implements Status {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.name = 'StatusError';
    this.code = code;
  }
}
