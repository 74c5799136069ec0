/** Encodes the messages that a client and a node exchange while the client logs in. */
import { ByteReader, ByteWriter, MalformedBytesError } from '../base/index.ts';
import type { PasswordHash } from '../wire/index.ts';

/** The kind of secret that a client proves it knows. A certificate needs no login step. */
export type SecretType = 'password' | 'token';

/** A client's message in the challenge-response login; see `src/wire/password-proof.ts`. */
export type LoginStep =
  /**
   * Starts a login. The node responds with a challenge. `name` is the user's name, or the id of the
   * token.
   */
  | {
      readonly type: 'begin';
      readonly method: SecretType;
      readonly name: string;
      readonly nonce: Uint8Array;
    }
  /**
   * Sends the client's proof for the challenge. The node responds with its own proof, or with a new
   * challenge if permissions have changed since.
   */
  | { readonly type: 'prove'; readonly proof: Uint8Array }
  /**
   * Sent by a node to act with the permissions of the login with this id, on behalf of one of its
   * clients: see `ClientLogin`.
   */
  | { readonly type: 'actFor'; readonly login: number };

/** The payload of a node's response to a `LoginStep`. */
export type LoginResponse =
  /**
   * A challenge to the client. `hash` has the parameters for hashing the password; undefined for a
   * token.
   */
  | {
      readonly type: 'challenge';
      readonly nonce: Uint8Array;
      readonly hash: PasswordHash | undefined;
    }
  | { readonly type: 'accepted'; readonly proof: Uint8Array };

const LOGIN_METHODS: readonly SecretType[] = ['password', 'token'];
const BEGIN = 1;
const PROVE = 2;
const ACT_FOR = 3;
const CHALLENGE = 1;
const ACCEPTED = 2;

export function writeLoginStep(writer: ByteWriter, step: LoginStep): void {
  if (step.type === 'prove') writer.u8(PROVE).bytes(step.proof);
  else if (step.type === 'actFor') writer.u8(ACT_FOR).varint(step.login);
  else writer.u8(BEGIN).u8(LOGIN_METHODS.indexOf(step.method)).text(step.name).bytes(step.nonce);
}

/** Reads a login step. Returns undefined for a step or secret type added by a later release. */
export function readLoginStep(reader: ByteReader): LoginStep | undefined {
  const type = reader.u8();
  if (type === PROVE) return { type: 'prove', proof: reader.bytes() };
  if (type === ACT_FOR) return { type: 'actFor', login: reader.varint() };
  const method = type === BEGIN ? LOGIN_METHODS[reader.u8()] : undefined;
  if (method === undefined) return undefined;
  return { type: 'begin', method, name: reader.text(), nonce: reader.bytes() };
}

export function encodeLoginResponse(response: LoginResponse): Uint8Array {
  const writer = new ByteWriter();
  if (response.type === 'accepted') return writer.u8(ACCEPTED).bytes(response.proof).finish();
  const { nonce, hash } = response;
  writer
    .u8(CHALLENGE)
    .bytes(nonce)
    .boolean(hash !== undefined);
  if (hash === undefined) return writer.finish();
  const { salt, log2N, blockSize, parallelism } = hash;
  return writer.bytes(salt).u8(log2N).u8(blockSize).u8(parallelism).finish();
}

/** Decodes a node's response to a login step. Throws `MalformedBytesError` for invalid bytes. */
export function decodeLoginResponse(bytes: Uint8Array): LoginResponse {
  const reader = new ByteReader(bytes);
  const type = reader.u8();
  if (type === ACCEPTED) return { type: 'accepted', proof: reader.bytes() };
  if (type !== CHALLENGE) throw new MalformedBytesError(`unknown authentication response ${type}`);
  const nonce = reader.bytes();
  if (!reader.boolean()) return { type: 'challenge', nonce, hash: undefined };
  const hash = {
    salt: reader.bytes(),
    log2N: reader.u8(),
    blockSize: reader.u8(),
    parallelism: reader.u8(),
  };
  return { type: 'challenge', nonce, hash };
}
