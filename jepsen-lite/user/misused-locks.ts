/** Finds mistakes with locks that a user's own check easily misses. */
import type { RegistryClient } from '../../src/client/registry-client.ts';
import type { ClusterClient, ClusterTest } from './cluster-test.ts';
import { withWorkload } from './machine-workload.ts';

export class MisusedLocks {
  #overlap: string | undefined = undefined;
  #unreleased: string | undefined = undefined;

  /** Returns a test whose clients are inspected when they return. Its timing is unchanged. */
  watch(test: ClusterTest): ClusterTest {
    const { workload } = test;
    return withWorkload(test, (client: ClusterClient, shared: void) => {
      const running = workload(client, shared);
      Promise.resolve(running).then(
        () => this.#inspect(client.registry as RegistryClient),
        () => undefined,
      );
      return running;
    });
  }

  /** One line for each kind of mistake, with its first example. */
  get lines(): readonly string[] {
    const lines = this.#overlap === undefined ? [] : [this.#overlap];
    if (this.#unreleased === undefined) return lines;
    const text = `a client still held lock '${this.#unreleased}' when its workload returned`;
    return [`${text}: call \`unlock\` in a \`finally\` block, or use \`withLock\``, ...lines];
  }

  #inspect(registry: RegistryClient): void {
    const { overlap, unreleased } = registry.lockMistakes();
    this.#overlap ??= overlap;
    this.#unreleased ??= unreleased;
  }
}
