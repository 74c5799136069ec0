/**
 * The only reader of keys and certificates. OpenSSL skips what it cannot parse without an error, so
 * TLS gets only texts that were encoded here.
 *
 * As in OpenSSL, text before BEGIN on the same line disables a block. Only white space, other
 * blocks, and the opening quote or bracket of a value do not. So a text that has lost its newlines
 * never enables a CA that may have been commented out. `ignoredIn` reports what was left out.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { HoldfastError } from '../base/index.ts';

/** Keys and certificates as a user gives them. */
export interface TlsInput {
  readonly key?: string | Uint8Array | undefined;
  readonly cert?: string | Uint8Array | undefined;
  readonly ca?: string | Uint8Array | undefined;
}

/** Keys and certificates in canonical PEM. */
export interface PemTexts {
  readonly key?: string;
  /** The certificate of `key`, then its issuers in order. */
  readonly cert?: string;
  readonly ca?: string;
}

interface Block {
  /** Empty for base64 or DER without a BEGIN line. */
  readonly label: string;
  readonly body: string;
  /** Empty if the block is truncated, or is not base64. */
  readonly der: Buffer;
  readonly certificates: readonly X509Certificate[];
}

const END = /-----END(?:[A-Z0-9\s]*-----(?!BEGIN))?|(?=-----BEGIN)|$/.source;
/** The text before a block, and the block's label, body and END marker. */
const BLOCK = new RegExp(String.raw`(.*?)-----BEGIN\s([A-Z0-9\s]+)-----(.*?)(${END})`, 'gsy');
/** What may precede BEGIN on its line, apart from other blocks. */
const OPENING = /^(?!.*(?:#|\/\/|;))(?:.*["'[])?\s*$/;
/** A trace of a key or certificate: in base64, in base64 twice, or a name in DER. */
const ENCODED = /(?:M[CHI]|LS0t)[A-Za-z0-9+/]{40}|\p{Cc}{2}U\p{Cc}/u;
const CERTIFICATE_LABEL = /^(?:(?:TRUSTED |X509 )?CERTIFICATE|PKCS7|)$/;
const KEY_LABELS = ['PRIVATE KEY', 'RSA PRIVATE KEY', 'EC PRIVATE KEY'];
/** Escapes by their last character. All others stand for white space. */
const ESCAPED: Readonly<Record<string, string>> = { '/': '/', b: '+', B: '+' };
/** The start of a PKCS #12 file in hex: a sequence, and version 3. */
const PKCS12 = /^30(?:80|82....)020103/;
/** The start of an encrypted key in hex: two sequences, and a scheme of PKCS #5 or PKCS #12. */
const ENCRYPTED = /^(?:30(?:81|82..)?..){2}06..2a864886f70d01(?:05|0c)/;

/**
 * Parses keys and certificates, and encodes them anew.
 * @throws HoldfastError `invalid-argument` that names the option and its defect
 */
export function readTls(given: TlsInput): PemTexts {
  const ca = given.ca === undefined ? {} : { ca: readAuthorities(given.ca) };
  if (given.cert === undefined && given.key === undefined) return ca;
  const rest = certificateBlocks('cert', given.cert ?? '').flatMap((one) => one.certificates);
  const key = readKey(given.key ?? '');
  const chain: X509Certificate[] = [];
  // A chain may be in any order, but the key of one of its CAs is not the owner's.
  const mayBeOwn = (one: X509Certificate): boolean =>
    one === rest[0] || !rest.some((other) => other !== one && other.checkIssued(one));
  let next = rest.find((one) => one.checkPrivateKey(key) && mayBeOwn(one));
  if (next === undefined)
    throw invalid('tls.key belongs to another certificate than tls.cert: give a matching pair');
  while (next !== undefined) {
    const last: X509Certificate = next;
    chain.push(...rest.splice(rest.indexOf(last), 1));
    next = rest.find((one) => last.checkIssued(one));
  }
  const cert = [...new Set([...chain, ...rest].map(String))].join('');
  return { ...ca, cert, key: String(key.export({ type: 'pkcs8', format: 'pem' })) };
}

/** Returns the readable certificates of a text, in its order. */
export function certificatesIn(text: string): X509Certificate[] {
  return blocksIn(text).flatMap(({ certificates }) => certificates);
}

/** Describes the first certificate that is damaged; undefined if all are whole. */
export function damageIn(name: 'ca' | 'cert', input: string | Uint8Array): string | undefined {
  let count = 0;
  for (const { label, der, certificates } of blocksIn(input)) {
    if (!CERTIFICATE_LABEL.test(label)) continue;
    count += certificates.length;
    const isDamaged = certificates.length === 0 ? label !== '' : isTruncated(der);
    if (isDamaged)
      return `tls.${name} is truncated or damaged in its certificate ${count + 1}: copy it again`;
  }
  return undefined;
}

/** Whether the last of the sequences in DER is longer than the bytes that are left. */
function isTruncated(der: Buffer): boolean {
  let at = 0;
  while (der[at] === 0x30) {
    const lengthBytes = (der[at + 1] ?? 0) - 0x80;
    if (lengthBytes < 1 || lengthBytes > 4) return false;
    const start = at + 2 + lengthBytes;
    at = start > der.length ? start : start + der.readUIntBE(at + 2, lengthBytes);
  }
  return at > der.length;
}

/** Returns a warning if the text seems to have a certificate outside the blocks that count. */
export function ignoredIn(name: keyof TlsInput, input: string | Uint8Array): string | undefined {
  if (!ENCODED.test(parse(input).ignored)) return undefined;
  const cause =
    'it is not PEM, or has other text before BEGIN on the same line; correct or remove it';
  return `tls.${name} has a ${name === 'key' ? name : 'certificate'} that is ignored: ${cause}`;
}

/** Converts a file's bytes to a text that `readTls` reads in the same way. */
export function pemText(input: string | Uint8Array): string {
  if (typeof input === 'string') return input;
  const bytes = Buffer.from(input);
  const isDer = bytes[0] === 0x30 && !bytes.includes('-----BEGIN');
  return bytes.toString(isDer ? 'base64' : 'utf8');
}

export function encodePem(label: string, der: Buffer): string {
  const lines = der.toString('base64').replaceAll(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}

function blocksIn(input: string | Uint8Array): Block[] {
  return parse(input).blocks;
}

function parse(input: string | Uint8Array): { blocks: Block[]; ignored: string } {
  // What UTF-16 and byte order marks leave in a text that was decoded as UTF-8.
  const escaped = pemText(input).replaceAll(/[\0\ufeff\ufffd]/g, '');
  // Among real lines, an escaped newline does not end a comment.
  const space = /[\r\n]/.test(escaped.trim()) ? ' ' : '\n';
  // The escapes of JSON and of env files, also if they were applied twice.
  const text = escaped.replaceAll(/\\{1,4}(?:u002b|[nrt/])/gi, (escape) => {
    return ESCAPED[escape.at(-1)!] ?? (escape.endsWith('t') ? ' ' : space);
  });
  if (!text.includes('-----BEGIN')) {
    // DER, or a whole PEM file in base64, as in a secret of Kubernetes.
    const whole = blockOf('', text.replaceAll(/["']/g, ''));
    if (whole.der.length === 0) return { blocks: [], ignored: '' };
    return whole.der[0] === 0x30 ? { blocks: [whole], ignored: '' } : parse(whole.der.toString());
  }
  const blocks: Block[] = [];
  let line = '';
  const ignored = text.replaceAll(BLOCK, (all: string, ...parts: string[]) => {
    const [before = '', label = '', body = '', end] = parts;
    line = (line + before).split(/[\r\n]/).at(-1)!;
    const counts = OPENING.test(line);
    if (counts) blocks.push(blockOf(label, end ? body : ''));
    line += end ? body.replaceAll(/[^\r\n]/g, '') : body;
    return counts ? before : all;
  });
  return { blocks, ignored };
}

function blockOf(words: string, body: string): Block {
  const label = words.replaceAll(/\s+/g, ' ');
  const digits = body.replaceAll(/\s/g, '');
  const der = Buffer.from(/^[A-Za-z0-9+/]*={0,2}$/.test(digits) ? digits : '', 'base64');
  const certificates = CERTIFICATE_LABEL.test(label) ? certificatesInDer(der) : [];
  return { label, body, der, certificates };
}

/** Finds the certificates in DER: one, several in a row, or those inside a PKCS #7 bundle. */
function certificatesInDer(der: Buffer): X509Certificate[] {
  const found: X509Certificate[] = [];
  for (let at = 0; at < der.length; at++) {
    // A certificate is a sequence of more than 127 bytes that begins with a sequence.
    const lengthBytes = (der[at + 1] ?? 0) - 0x80;
    if (der[at] !== 0x30 || lengthBytes < 1 || der[at + 2 + lengthBytes] !== 0x30) continue;
    try {
      found.push(new X509Certificate(der.subarray(at)));
      at += found.at(-1)!.raw.length - 1;
    } catch {
      // Another structure, which may contain certificates.
    }
  }
  return found;
}

/**
 * Returns the blocks with certificates. A `ca` may have a damaged one beside whole ones, since such
 * a file has always worked for the whole ones: see `damageIn`.
 */
function certificateBlocks(name: 'ca' | 'cert', input: string | Uint8Array): Block[] {
  const blocks = blocksIn(input).filter(({ certificates }) => certificates.length > 0);
  const damage = name === 'cert' || blocks.length === 0 ? damageIn(name, input) : undefined;
  if (damage !== undefined) throw invalid(damage);
  if (blocks.length === 0) throw lacks(name, input);
  return blocks;
}

function readAuthorities(input: string | Uint8Array): string {
  const texts = certificateBlocks('ca', input).flatMap(({ label, der, certificates }) =>
    // This form carries its own trust settings, which may also forbid a use.
    label === 'TRUSTED CERTIFICATE' ? encodePem(label, der) : certificates.map(String),
  );
  return [...new Set(texts)].join('');
}

function readKey(input: string | Uint8Array): KeyObject {
  const block = blocksIn(input).find(({ label }) => label === '' || label.endsWith('PRIVATE KEY'));
  if (block === undefined) throw lacks('key', input);
  const { label, body, der } = block;
  for (const one of label === '' ? KEY_LABELS : [label]) {
    try {
      // An explicit passphrase keeps OpenSSL from asking for one at the terminal.
      return createPrivateKey({ key: encodePem(one, der), passphrase: '' });
    } catch {
      // The defect is named below.
    }
  }
  if ((label + body).includes('ENCRYPTED') || ENCRYPTED.test(der.toString('hex', 0, 24))) {
    throw invalid('tls.key is encrypted: decrypt it with `openssl pkey -in FILE -out NEW`');
  }
  if (KEY_LABELS.includes(label)) throw invalid('tls.key is truncated or damaged: copy it again');
  throw lacks('key', input);
}

function lacks(name: keyof TlsInput, input: string | Uint8Array): HoldfastError {
  if (pemText(input).trim() === '') return invalid(`tls.${name} is empty`);
  const blocks = blocksIn(input);
  if (blocks.some(({ der }) => PKCS12.test(der.toString('hex', 0, 8)))) {
    const remedy = 'convert it with `openssl pkcs12 -in FILE -nodes -out NEW`';
    return invalid(`tls.${name} is a PKCS #12 (.pfx) file: ${remedy}`);
  }
  const ignored = ignoredIn(name, input);
  if (ignored !== undefined) return invalid(ignored);
  const labels = [...new Set(blocks.map(({ label }) => label))].join(', ');
  const wanted = name === 'key' ? 'private key for TLS' : 'certificate';
  const defect = labels === '' ? `is not a PEM text with a ${wanted}` : `has no ${wanted}`;
  const isFileName = typeof input === 'string' && /^.+\.(pem|crt|cer|key)$/i.test(input);
  const remedy = isFileName ? ': pass the contents of the file (readFileSync), not its name' : '';
  return invalid(`tls.${name} ${defect}${labels && `, only ${labels}`}${remedy}`);
}

function invalid(message: string): HoldfastError {
  return new HoldfastError('invalid-argument', message);
}
