/** Writes clean PEM texts as tools, editors and environment variables deliver them. */
import { execFileSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';

type Change = (text: string) => string;

const BLOCK = /-----BEGIN [^]*?-----END [A-Z0-9 ]+-----\n/g;

const eachBlock =
  (change: Change): Change =>
  (text) =>
    text.replaceAll(BLOCK, change);

const wrapped = (columns: number): Change =>
  eachBlock((block) => {
    const [begin, ...lines] = block.trim().split('\n');
    const end = lines.pop();
    const body = lines.join('').match(new RegExp(`.{1,${columns}}`, 'g'))!;
    return `${[begin, ...body, end].join('\n')}\n`;
  });

/** How the blocks of a file are written and joined. */
export const LAYOUTS: Readonly<Record<string, Change>> = {
  clean: (text) => text,
  'cat without final newlines': eachBlock((block) => block.trimEnd()),
  'cat of files with byte order marks': eachBlock((block) => `\ufeff${block}`),
  'each block twice': (text) => text + text,
  'reverse order': (text) => text.match(BLOCK)!.toReversed().join(''),
  'openssl pkcs12': eachBlock((block) => `Bag Attributes\n    localKeyID: 01\nsubject=x\n${block}`),
  'openssl ecparam': (text) =>
    `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${text}`,
  comments: eachBlock((block) => `# Zürich, 2031\n\n${block}\n`),
  '76 columns': wrapped(76),
  'one long line': wrapped(9_999),
};

/** How the whole text travels. */
export const CARRIERS: Readonly<Record<string, Change>> = {
  file: (text) => text,
  CRLF: (text) => text.replaceAll('\n', '\r\n'),
  CR: (text) => text.replaceAll('\n', '\r'),
  'UTF-16, read as UTF-8': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').toString(),
  'indented in YAML': (text) => text.replaceAll(/^/gm, '    '),
  'echo without quotes': (text) => text.replaceAll(/\s+/g, ' '),
  'newlines removed': (text) => text.replaceAll('\n', ''),
  variable: (text) => text.replaceAll('\n', '\\n'),
};

/** Carriers that hold PEM inside another format. */
export const WRAPPERS: Readonly<Record<string, Change>> = {
  'env file': (text) => `"${text.replaceAll('\n', '\\n')}"`,
  'table of Vault': (text) => `Key    Value\n---    -----\nca_chain    [${text.trim()}]\n`,
  'JSON of Vault': (text) => JSON.stringify({ data: { certificate: text } }),
  'JSON in JSON': (text) => JSON.stringify(JSON.stringify(text.replaceAll('\n', '\r\n'))),
  'JSON of .NET and PHP': (text) =>
    JSON.stringify(text).replaceAll('+', '\\u002B').replaceAll('/', '\\/'),
  'secret of cert-manager': (text) => Buffer.from(text).toString('base64'),
};

/** Whether the carrier joins a layout's text to a BEGIN line, where it may disable the block. */
export function isAmbiguous(layout: string, carrier: string): boolean {
  const losesNewlines = ['echo without quotes', 'newlines removed'].includes(carrier);
  return losesNewlines && ['openssl pkcs12', 'comments'].includes(layout);
}

/** A key in PKCS #8, and in the traditional form of its algorithm: each in PEM and in DER. */
export function keyForms(pem: string): (string | Buffer)[] {
  const key = createPrivateKey(pem);
  const types = ['pkcs8', key.asymmetricKeyType === 'rsa' ? 'pkcs1' : 'sec1'] as const;
  return types.flatMap((type) => [
    key.export({ type, format: 'pem' }),
    key.export({ type, format: 'der' }),
  ]);
}

/** Certificates as Windows saves them: in UTF-16, and a single one also in DER. */
export function windowsForms(pem: string): (string | Buffer)[] {
  const utf16 = Buffer.from(`\ufeff${pem.replaceAll('\n', '\r\n')}`, 'utf16le');
  const { raw } = new X509Certificate(pem);
  const der = pem.match(BLOCK)!.length === 1 ? [raw, raw.toString('base64')] : [];
  return [...der, utf16, Buffer.from(utf16).swap16()];
}

export function pkcs7(file: string, form: 'PEM' | 'DER'): Buffer {
  return execFileSync('openssl', ['crl2pkcs7', '-nocrl', '-certfile', file, '-outform', form]);
}
