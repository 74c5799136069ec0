/** What each field costs in tables and lists, beside its name and value (RFC 7541, 4.1). */
const OVERHEAD_BYTES = 32;
/** The connection-specific headers of HTTP/1.1, which make an HTTP/2 request malformed. */
const FORBIDDEN: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);

/** One header. Name and value are byte strings. */
export interface HeaderField {
  readonly name: string;
  readonly value: string;
  readonly size: number;
  /** Whether this field is valid in a request (RFC 9113, 8.2). */
  readonly isLegal: boolean;
}

export function headerField(name: string, value: string): HeaderField {
  const isLegal =
    /^:?[!#-'*+\-.^-z|~\d]+$/.test(name) &&
    !/[\0\r\n]/.test(value) &&
    !FORBIDDEN.has(name) &&
    (name !== 'te' || value === 'trailers');
  return { name, value, size: name.length + value.length + OVERHEAD_BYTES, isLegal };
}
