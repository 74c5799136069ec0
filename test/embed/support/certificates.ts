/** Certificates that expire within seconds. They are made by OpenSSL. */
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

export interface Certified {
  readonly key: string;
  /** With the authorities above it, except for the root. */
  readonly cert: string;
  readonly isRoot: boolean;
}

interface Terms {
  /** A root signs itself. */
  readonly by?: Certified;
  readonly isAuthority?: boolean;
  readonly alternativeNames?: string;
  /** Lines of OpenSSL's configuration, such as `extendedKeyUsage = serverAuth`. */
  readonly extensions?: string;
  /** RSA in place of an elliptic curve. */
  readonly rsaBits?: number;
  /** P-256 by default. */
  readonly curve?: string;
  /** An existing key, to reissue its certificate. */
  readonly key?: string;
  /** Ms since 1970; in a day by default. */
  readonly endsAt?: number;
  /** Ms since 1970; now by default. */
  readonly startsAt?: number;
}

const CONFIG = `[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = names
x509_extensions = extensions
[names]
commonName = supplied
[extensions]
`;

const stamp = (ms: number): string => new Date(ms).toISOString().replace(/^\d\d|[-:T]|\.\d+/g, '');

export async function certify(commonName: string, terms: Terms = {}): Promise<Certified> {
  const { by, isAuthority = by === undefined, endsAt = Date.now() + 86_400_000 } = terms;
  const cwd = await mkdtemp(join(tmpdir(), 'holdfast-certificate-'));
  const openssl = (args: string): Promise<unknown> =>
    promisify(execFile)('openssl', args.split(' '), { cwd });
  try {
    const constraints = `basicConstraints = critical,CA:${isAuthority ? 'TRUE' : 'FALSE'}`;
    const names = `subjectAltName = ${terms.alternativeNames ?? 'IP:127.0.0.1'}`;
    const config = `${CONFIG}${constraints}\n${names}\n${terms.extensions ?? ''}\n`;
    const files = { config, index: '', 'by.pem': by?.cert ?? '', 'by.key': by?.key ?? '' };
    for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
    const curve = `ec -pkeyopt ec_paramgen_curve:${terms.curve ?? 'P-256'}`;
    const kind = terms.rsaBits ? `rsa:${terms.rsaBits}` : curve;
    if (terms.key) await writeFile(join(cwd, 'old.key'), terms.key);
    const newKey = terms.key ? '-new -key old.key -nodes' : `-newkey ${kind} -nodes`;
    await openssl(`req ${newKey} -subj /CN=${commonName} -keyout key -out request`);
    const signer = by === undefined ? '-selfsign -keyfile key' : '-cert by.pem -keyfile by.key';
    const start = terms.startsAt ? ` -startdate ${stamp(terms.startsAt)}` : '';
    const dates = `-enddate ${stamp(endsAt)}${start}`;
    await openssl(`ca -batch -notext -config config ${signer} ${dates} -in request -out pem`);
    const chain = by?.isRoot === false ? by.cert : '';
    const cert = (await readFile(join(cwd, 'pem'), 'utf8')) + chain;
    return { key: await readFile(join(cwd, 'key'), 'utf8'), cert, isRoot: by === undefined };
  } finally {
    await rm(cwd, { recursive: true });
  }
}
