/**
 * The only reader of keys and certificates. OpenSSL skips what it cannot parse without an error, so
 * TLS gets only texts that were encoded here.
 *
 * `#` begins a comment, which disables the blocks that begin in it. Any other text before BEGIN on
 * the same line is rejected, so no guess decides which CAs a node trusts.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { invalid, type HoldfastError } from '../base/index.ts';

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
  /** Empty for DER, which has no BEGIN line. */
  readonly label: string;
  readonly body: string;
  /** Empty if the block is truncated, or is not base64. */
  readonly der: Buffer;
}

/** The label, body and END marker of a block. A truncated block lacks the marker. */
const BLOCK =
  /-----BEGIN\s([A-Z0-9\s]+)-----(.*?)(-----END[A-Z0-9\s]*-----(?!BEGIN)|(?=-----BEGIN)|$)/gs;
const COMMENT = /#.*/g;
/** In the result of `aroundBlocks`: anything but white space or a block before a block. */
const TEXT_BEFORE_BLOCK = /[^\s\0][^\S\r\n]*\0/;
/** A trace of a key or certificate: in base64, in base64 twice, or a name in DER. */
const ENCODED = /(?:M[CHI]|LS0t)[A-Za-z0-9+/]{40}|\p{Cc}{2}U\p{Cc}/u;
const CERTIFICATE_LABEL = /^(?:(?:TRUSTED |X509 )?CERTIFICATE|)$/;
const KEY_LABELS = ['PRIVATE KEY', 'RSA PRIVATE KEY', 'EC PRIVATE KEY'];
/** The start of a PKCS #7 bundle in hex: a sequence, and the type of signed data. */
const PKCS7 = /^30(?:80|82....|83......)06092a864886f70d010702/;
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
  const rest = readCertificates('cert', given.cert ?? '').map(({ certificate }) => certificate);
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
  return { ...ca, cert, key: key.export({ type: 'pkcs8', format: 'pem' }) };
}

/** Returns the readable certificates of a text, in its order. */
export function certificatesIn(text: string): X509Certificate[] {
  return blocksIn(textOf(text)).flatMap((block) => certificateOf(block) ?? []);
}

/** Returns a warning if the text seems to have a certificate outside the blocks that count. */
export function ignoredIn(name: keyof TlsInput, input: string | Uint8Array): string | undefined {
  const text = textOf(input);
  if (blocksIn(text)[0]?.label === '') return undefined;
  const comments = text.match(COMMENT) ?? [];
  if (![aroundBlocks(text), ...comments].some((part) => ENCODED.test(part))) return undefined;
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

function textOf(input: string | Uint8Array): string {
  // A program may have read UTF-16 as UTF-8, and `cat` leaves byte order marks between blocks.
  const text = pemText(input).replaceAll(/[\0\ufeff\ufffd]/g, '');
  // A variable has `\n` in place of newlines. Among real lines, that does not end a comment.
  return text.replaceAll(/\\[nr]/g, /[\r\n]/.test(text.trim()) ? ' ' : '\n');
}

function blocksIn(text: string): Block[] {
  const whole = blockOf('', text);
  if (whole.der[0] === 0x30) return [whole];
  const matches = [...text.replaceAll(COMMENT, '').matchAll(BLOCK)];
  return matches.map(([, label = '', body = '', end]) => blockOf(label, end ? body : ''));
}

function blockOf(words: string, body: string): Block {
  const digits = body.replaceAll(/\s/g, '');
  const der = Buffer.from(/^[A-Za-z0-9+/]*={0,2}$/.test(digits) ? digits : '', 'base64');
  return { label: words.replaceAll(/\s+/g, ' '), body, der };
}

/** Returns the blocks of an option. Rejects other forms with the command that converts them. */
function readBlocks(name: keyof TlsInput, input: string | Uint8Array): Block[] {
  const text = textOf(input);
  const rejection = (form: string, command: string): HoldfastError =>
    invalid(`tls.${name} ${form}: convert it with \`${command}\``);
  if (Buffer.from(text, 'base64').includes('-----BEGIN')) {
    throw rejection('is PEM in base64', 'base64 -d FILE');
  }
  if (TEXT_BEFORE_BLOCK.test(aroundBlocks(text))) {
    const remedy = 'remove quotes, extract a field of JSON with `jq -r`, or begin a comment with #';
    throw invalid(`tls.${name} has other text before BEGIN on the same line: ${remedy}`);
  }
  const blocks = blocksIn(text);
  for (const { label, der } of blocks) {
    const start = der.toString('hex', 0, 16);
    if (PKCS7.test(start)) {
      const command = `openssl pkcs7 -inform ${label === '' ? 'DER' : 'PEM'} -in FILE -print_certs`;
      throw rejection('is a PKCS #7 (.p7b) file', `${command} -out NEW`);
    }
    if (PKCS12.test(start)) {
      throw rejection('is a PKCS #12 (.pfx) file', 'openssl pkcs12 -in FILE -nodes -out NEW');
    }
  }
  return blocks;
}

/** Returns the text without its comments, and with a zero in place of each block. */
function aroundBlocks(text: string): string {
  return text.replaceAll(COMMENT, '').replaceAll(BLOCK, '\0');
}

/** Returns the certificate that fills a block; undefined if it is damaged, or something else. */
function certificateOf({ label, der }: Block): X509Certificate | undefined {
  if (!CERTIFICATE_LABEL.test(label)) return undefined;
  try {
    const certificate = new X509Certificate(der);
    // Only trust settings may follow a certificate. OpenSSL would skip a second one.
    const isWhole = label === 'TRUSTED CERTIFICATE' || certificate.raw.length === der.length;
    return isWhole ? certificate : undefined;
  } catch {
    return undefined;
  }
}

function readCertificates(
  name: 'ca' | 'cert',
  input: string | Uint8Array,
): (Block & { readonly certificate: X509Certificate })[] {
  const blocks = readBlocks(name, input).filter(({ label }) => CERTIFICATE_LABEL.test(label));
  if (blocks.length === 0) throw lacks(name, input);
  return blocks.map((block, at) => {
    const certificate = certificateOf(block);
    if (certificate !== undefined) return { ...block, certificate };
    if (block.label === '') {
      const remedy = 'convert each with `openssl x509 -inform DER -in FILE`, and join the results';
      throw invalid(`tls.${name} is DER, but not one whole certificate: ${remedy}`);
    }
    throw invalid(
      `tls.${name} is truncated or damaged in its certificate ${at + 1}: copy it again`,
    );
  });
}

function readAuthorities(input: string | Uint8Array): string {
  const texts = readCertificates('ca', input).map(({ label, der, certificate }) =>
    // This form carries its own trust settings, which may also forbid a use.
    label === 'TRUSTED CERTIFICATE' ? encodePem(label, der) : String(certificate),
  );
  return [...new Set(texts)].join('');
}

function readKey(input: string | Uint8Array): KeyObject {
  const block = readBlocks('key', input).find(
    ({ label }) => label === '' || label.endsWith('PRIVATE KEY'),
  );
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
  const ignored = ignoredIn(name, input);
  if (ignored !== undefined) return invalid(ignored);
  const labels = [...new Set(blocksIn(textOf(input)).map(({ label }) => label))].join(', ');
  const wanted = name === 'key' ? 'private key for TLS' : 'certificate';
  const defect = labels === '' ? `is not a PEM text with a ${wanted}` : `has no ${wanted}`;
  const isFileName = typeof input === 'string' && /^.+\.(pem|crt|cer|key)$/i.test(input);
  const remedy = isFileName ? ': pass the contents of the file (readFileSync), not its name' : '';
  return invalid(`tls.${name} ${defect}${labels && `, only ${labels}`}${remedy}`);
}
