import { encodeSessionMetadata, type ClientInfo } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { programNamed } from '../time/environment.ts';

/** Describes this client to operators; undefined when its environment does not name a program. */
export function describeClient(calls: RegistryCalls): ClientInfo | undefined {
  const program = programNamed(calls.settings.name, calls.environment);
  if (program === undefined) return undefined;
  const address = calls.link.localAddress;
  return address === undefined ? program : { ...program, address };
}

/** Encodes the metadata of a client's sessions, each with the description of that client. */
export class DescribedMetadata {
  readonly #calls: RegistryCalls;
  /** The result for empty metadata, which each `withLock` needs. Only its address can change. */
  #plain: { readonly address: string | undefined; readonly bytes: Uint8Array } | undefined;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  of(metadata: Uint8Array): Uint8Array {
    if (metadata.length > 0) return this.#encode(metadata);
    const address = this.#calls.link.localAddress;
    if (this.#plain === undefined || this.#plain.address !== address) {
      this.#plain = { address, bytes: this.#encode(metadata) };
    }
    return this.#plain.bytes;
  }

  #encode(metadata: Uint8Array): Uint8Array {
    const client = describeClient(this.#calls);
    return encodeSessionMetadata({ ...(client && { client }), metadata });
  }
}
