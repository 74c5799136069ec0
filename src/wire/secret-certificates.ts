/**
 * Derives a CA from a secret, and issues a certificate with it. The CA's key and all names are a
 * format that releases share: see docs/internals/decisions/certificates.md.
 */
import { createECDH, createHash, createPrivateKey, createPublicKey, hkdfSync } from 'node:crypto';
import { randomBytes, sign, type KeyObject } from 'node:crypto';
import { encodePem } from './pem.ts';

/** The name in every holder's certificate. No public CA signs a name under `.invalid`. */
export const SECRET_HOST = 'secret.holdfast.invalid';

export type SecretTls = Readonly<Record<'ca' | 'cert' | 'key' | 'serverName', string>>;

interface Party {
  readonly name: string;
  readonly key: KeyObject;
  readonly keyId: Buffer;
}

const P256_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const TAG = { integer: 2, bits: 3, octets: 4, utf8: 12, sequence: 0x30, set: 0x31 } as const;
const CONTEXT_TAG = { keyId: 0x80, dnsName: 0x82, extensions: 0xa3 } as const;
/** The parts of a certificate (RFC 5280) that never vary, in DER. */
const FIXED = {
  version3: 'a003020102',
  ecdsaWithSha256: '300a06082a8648ce3d040302',
  from1970To9999: '3020170d3730303130313030303030305a180f39393939313233313233353935395a',
  isCa: '30120603551d130101ff040830060101ff020100',
  signsCertificates: '300e0603551d0f0101ff040403020204',
  isServerAndClient: '301d0603551d250416301406082b0601050507030106082b06010505070302',
} as const;
const OID = {
  commonName: '0603550403',
  subjectKeyId: '0603551d0e',
  alternativeNames: '0603551d11',
  authorityKeyId: '0603551d23',
} as const;

/** Returns a new key with a certificate from the first secret's CA, and the CAs of all secrets. */
export function certificatesOf(secrets: readonly string[]): SecretTls {
  const authorities = secrets.map(authorityOf);
  const holder = { ...firstValidKey(() => randomBytes(32)), name: SECRET_HOST };
  const host = der(TAG.sequence, der(CONTEXT_TAG.dnsName, Buffer.from(SECRET_HOST)));
  const names = extension(OID.alternativeNames, host);
  return {
    ca: authorities.map((one) => issue(one, one, FIXED.isCa, FIXED.signsCertificates)).join(''),
    cert: issue(holder, authorities[0]!, FIXED.isServerAndClient, names),
    key: holder.key.export({ type: 'pkcs8', format: 'pem' }),
    serverName: SECRET_HOST,
  };
}

/** Returns the public identifier of a secret, which is also in the name of its CA. */
export function identifierOf(secret: string): string {
  return authorityOf(secret).keyId.toString('hex', 0, 8);
}

function authorityOf(secret: string): Party {
  const { key, keyId } = firstValidKey((attempt) =>
    Buffer.from(hkdfSync('sha256', secret, 'holdfast secret v1', `ca ${attempt}`, 32)),
  );
  return { key, keyId, name: `Holdfast secret ${keyId.toString('hex', 0, 8)}` };
}

/** Returns the first candidate that is a private key of P-256. One in 2^32 is not. */
export function firstValidKey(candidate: (attempt: number) => Buffer): Omit<Party, 'name'> {
  for (let attempt = 0; ; attempt++) {
    const scalar = candidate(attempt);
    const value = BigInt(`0x${scalar.toString('hex')}`);
    if (value === 0n || value >= P256_ORDER) continue;
    const ecdh = createECDH('prime256v1');
    ecdh.setPrivateKey(scalar);
    const point = ecdh.getPublicKey();
    const [x, y] = [point.toString('base64url', 1, 33), point.toString('base64url', 33)];
    const jwk = { kty: 'EC', crv: 'P-256', d: scalar.toString('base64url'), x, y };
    const keyId = createHash('sha256').update(point).digest().subarray(0, 20);
    return { key: createPrivateKey({ format: 'jwk', key: jwk }), keyId };
  }
}

function issue(subject: Party, issuer: Party, ...extensions: (string | Buffer)[]): string {
  const keyIds = [
    extension(OID.subjectKeyId, der(TAG.octets, subject.keyId)),
    extension(OID.authorityKeyId, der(TAG.sequence, der(CONTEXT_TAG.keyId, issuer.keyId))),
  ];
  const signed = der(
    TAG.sequence,
    FIXED.version3,
    // The serial number. Its first byte keeps it positive.
    der(TAG.integer, '01', randomBytes(15)),
    FIXED.ecdsaWithSha256,
    nameOf(issuer),
    FIXED.from1970To9999,
    nameOf(subject),
    createPublicKey(subject.key).export({ type: 'spki', format: 'der' }),
    der(CONTEXT_TAG.extensions, der(TAG.sequence, ...keyIds, ...extensions)),
  );
  const signature = der(TAG.bits, '00', sign('sha256', signed, issuer.key));
  return encodePem('CERTIFICATE', der(TAG.sequence, signed, FIXED.ecdsaWithSha256, signature));
}

function nameOf({ name }: Party): Buffer {
  const common = der(TAG.sequence, OID.commonName, der(TAG.utf8, Buffer.from(name)));
  return der(TAG.sequence, der(TAG.set, common));
}

function extension(oid: string, value: Buffer): Buffer {
  return der(TAG.sequence, oid, der(TAG.octets, value));
}

/** Encodes a value of less than 64 KiB. Parts that are strings are hexadecimal. */
function der(tag: number, ...parts: (string | Buffer)[]): Buffer {
  const content = parts.flatMap((one) => [
    ...(typeof one === 'string' ? Buffer.from(one, 'hex') : one),
  ]);
  const { length } = content;
  const size = length > 0xff ? [length >> 8, length & 0xff] : [length];
  if (length > 0x7f) size.unshift(0x80 + size.length);
  return Buffer.from([tag, ...size, ...content]);
}
