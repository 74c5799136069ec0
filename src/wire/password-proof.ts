/**
 * Proves that a client knows a password or token, without sending it to the node.
 *
 *     key    = scrypt(password, salt, cost); of a token, its own random bytes
 *     client = HMAC(key, "client")    stored = SHA256(client)    server = HMAC(key, "server")
 *     proof  = client XOR HMAC(stored, text); the node responds with HMAC(server, text)
 *
 * HMAC is SHA-256. The node keeps `stored` and `server`: neither is enough to log in. The steps are
 * those of SCRAM (RFC 5802).
 */
import {
  createHash,
  createHmac,
  randomBytes,
  scrypt,
  timingSafeEqual,
  type ScryptOptions,
} from 'node:crypto';
import { ByteWriter, composed, HoldfastError } from '../base/index.ts';

/**
 * The scrypt parameters, which set the cost of one guess: each step of `log2N` doubles time and
 * memory.
 */
export interface PasswordHash {
  readonly salt: Uint8Array;
  readonly log2N: number;
  readonly blockSize: number;
  readonly parallelism: number;
}

/**
 * The keys that a client derives from a password or token, and keeps to log in again. They are as
 * sensitive as the password, since they suffice to log in.
 */
export interface LoginKeys {
  readonly client: Uint8Array;
  readonly server: Uint8Array;
}

/** The keys that nodes store to verify a client's proof, and to make their own. */
export interface ProofVerifier {
  readonly stored: Uint8Array;
  readonly server: Uint8Array;
}

/** The values that a proof is bound to: it is valid only for these. */
export interface ProofTerms {
  readonly clusterId: string;
  /** The name of the user, or the id of the token. */
  readonly name: string;
  readonly clientNonce: Uint8Array;
  readonly nodeNonce: Uint8Array;
}

const HASH_BYTES = 32;
const SALT_BYTES = 16;
/** The scrypt parameters for new passwords. One hash takes 32 MiB and about 0.1 s. */
const COST = { log2N: 15, blockSize: 8, parallelism: 1 } as const;
/** A client hashes with at most this much memory, whatever a node asks for. */
const MAX_HASH_BYTES = 256 * 1024 * 1024;
const MAX_PARALLELISM = 16;

/** Returns the hash parameters for a new password, with a fresh salt. */
export function newPasswordHash(): PasswordHash {
  return { salt: randomBytes(SALT_BYTES), ...COST };
}

/**
 * Returns fake hash parameters for an unknown user, so that a client cannot find out which users
 * exist. Like real ones, they are the same on every request and for both Unicode forms of the name.
 */
export function unknownUserHash(secret: Uint8Array, name: string): PasswordHash {
  return { salt: hmac(secret, composed(name)).subarray(0, SALT_BYTES), ...COST };
}

/**
 * Why a client rejects these hash parameters; undefined when it accepts them. A malicious node
 * could otherwise ask for a cheap hash, and then try passwords until one matches the proof.
 */
export function checkHash(hash: PasswordHash): string | undefined {
  const { log2N, blockSize, parallelism } = hash;
  const what = 'this client does not log in, since the node requests password hashing parameters';
  const remedy = 'it may be an impostor, so find out what listens at that address';
  if (log2N < COST.log2N || blockSize < COST.blockSize || parallelism < COST.parallelism) {
    return `${what} that are too weak: ${remedy}`;
  }
  if (parallelism <= MAX_PARALLELISM && memoryOf(hash) <= MAX_HASH_BYTES) return undefined;
  return `${what} that need too much memory: ${remedy}`;
}

/**
 * Derives the login keys from a password. This occupies the thread pool that also does file I/O for
 * about 0.1 s. So Holdfast's clients do it themselves, and a node does it only for HTTP and etcd
 * clients, and when it imports an etcd snapshot.
 */
export function keysOfPassword(password: string, hash: PasswordHash): Promise<LoginKeys> {
  const { salt, log2N, blockSize, parallelism } = hash;
  const options: ScryptOptions = {
    N: 2 ** log2N,
    r: blockSize,
    p: parallelism,
    maxmem: 2 * memoryOf(hash),
  };
  // Normalize the Unicode form, since keyboards differ in how they send a letter with an accent.
  const text = composed(password);
  return new Promise((resolve, reject) => {
    scrypt(text, salt, HASH_BYTES, options, (error, key) => {
      if (error === null) resolve(keysOf(key));
      else reject(error);
    });
  });
}

/** Derives the salt, cost and verifier that nodes store for a new password. Takes about 0.1 s. */
export async function newVerifier(password: string): Promise<PasswordHash & ProofVerifier> {
  if (password === '') {
    throw new HoldfastError('invalid-argument', 'a password must have at least one character');
  }
  const hash = newPasswordHash();
  return { ...hash, ...verifierOf(await keysOfPassword(password, hash)) };
}

function memoryOf({ log2N, blockSize, parallelism }: PasswordHash): number {
  return 128 * blockSize * (2 ** log2N + parallelism);
}

/** @param key random bytes, or the hash of a password */
export function keysOf(key: Uint8Array): LoginKeys {
  return { client: hmac(key, 'client'), server: hmac(key, 'server') };
}

export function verifierOf({ client, server }: LoginKeys): ProofVerifier {
  return { stored: sha256(client), server };
}

/** Returns the proof that the client sends. */
export function prove(keys: LoginKeys, terms: ProofTerms): Uint8Array {
  return xor(keys.client, hmac(sha256(keys.client), textOf(terms)));
}

/** Returns the node's own proof, which only a node with this verifier can make. */
export function proveNode(
  { server }: Pick<ProofVerifier, 'server'>,
  terms: ProofTerms,
): Uint8Array {
  return hmac(server, textOf(terms));
}

export function isProof(proof: Uint8Array, { stored }: ProofVerifier, terms: ProofTerms): boolean {
  if (proof.length !== HASH_BYTES || stored.length !== HASH_BYTES) return false;
  return timingSafeEqual(sha256(xor(proof, hmac(stored, textOf(terms)))), stored);
}

export function isNodesProof(
  proof: Uint8Array,
  keys: Pick<LoginKeys, 'server'>,
  terms: ProofTerms,
): boolean {
  return proof.length === HASH_BYTES && timingSafeEqual(proof, proveNode(keys, terms));
}

function textOf({ clusterId, name, clientNonce, nodeNonce }: ProofTerms): Uint8Array {
  return new ByteWriter().text(clusterId).text(name).bytes(clientNonce).bytes(nodeNonce).finish();
}

function hmac(key: Uint8Array, text: Uint8Array | string): Uint8Array {
  return createHmac('sha256', key).update(text).digest();
}

function sha256(bytes: Uint8Array): Uint8Array {
  return createHash('sha256').update(bytes).digest();
}

function xor(one: Uint8Array, other: Uint8Array): Uint8Array {
  return one.map((byte, at) => byte ^ other[at]!);
}
