/** Annotates a client with its authenticated user, for the log and the audit file. */
import { byteStringToBytes, oneLine } from '../../base/index.ts';
import { GUEST, NODE, type RegistryView, type Rights } from '../../registry/index.ts';
import type { ConnectedClient } from './connected-client.ts';

interface Known {
  readonly login: number;
  readonly rights: Rights;
  readonly client: ConnectedClient;
}

const decoder = new TextDecoder();

export class ClientUsers {
  readonly #registry: Pick<RegistryView, 'rights'>;
  readonly #known = new WeakMap<ConnectedClient, Known>();

  constructor(registry: Pick<RegistryView, 'rights'>) {
    this.#registry = registry;
  }

  /**
   * Returns the client, annotated with the user of `login`. This runs for every put, so the result
   * is cached until the login or the permissions change.
   */
  named(client: ConnectedClient, login: number): ConnectedClient {
    const { rights } = this.#registry;
    if (login === NODE || rights.at === 0) return client;
    const known = this.#known.get(client);
    if (known?.login === login && known.rights === rights) return known.client;
    const user = login === GUEST ? GUEST : rights.userOf(login);
    // The login was just removed: keep the last known user name, if there is one.
    if (user === undefined) return known?.login === login ? known.client : client;
    const name = rights.records.users.get(user)?.name;
    const named = {
      ...client,
      user: name && oneLine(decoder.decode(byteStringToBytes(name))),
      auditsReads: rights.accessOf(user).auditsReads,
    };
    this.#known.set(client, { login, rights, client: named });
    return named;
  }
}
