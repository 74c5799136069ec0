/** Finds mistakes with locks that a user's own check easily misses. */
import type { RegistryClient } from '../../src/client/registry-client.ts';
import type { ClusterClient, ClusterTest } from './cluster-test.ts';
import { withWorkload } from './machine-workload.ts';
import { OpenHolds } from './open-holds.ts';

export class MisusedLocks {
  #overlap: string | undefined = undefined;
  #unreleased: string | undefined = undefined;

  /** Returns a test whose clients are inspected when they return. Its timing is unchanged. */
  watch(test: ClusterTest): ClusterTest {
    const { workload } = test;
    return withWorkload(test, (client: ClusterClient, shared: void) => {
      const registry = client.registry as RegistryClient;
      const holds = new OpenHolds(registry);
      const running = workload(client, shared);
      Promise.resolve(running).then(
        () => this.#inspect(registry, holds),
        () => undefined,
      );
      return running;
    });
  }

  /** One line for each kind of mistake, with its first example. */
  get lines(): readonly string[] {
    const lines = this.#overlap === undefined ? [] : [this.#overlap];
    if (this.#unreleased === undefined) return lines;
    const when = 'when its workload returned, or until a fault';
    const text = `a client still held lock '${this.#unreleased}' ${when}`;
    return [`${text}: call \`unlock\` in a \`finally\` block, or use \`withLock\``, ...lines];
  }

  #inspect(registry: RegistryClient, holds: OpenHolds): void {
    const { overlap, unreleased } = registry.lockMistakes();
    this.#overlap ??= overlap;
    this.#unreleased ??= unreleased ?? holds.firstName;
  }
}
