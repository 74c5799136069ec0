/** The commands that a waiting replica advises, complete enough to be pasted. */
import type { ReplicaSettings } from './contract.ts';

/** How a command finds this replica's service. */
export type Addressee = Pick<ReplicaSettings, 'address' | 'clusterName' | 'discover' | 'hasSecret'>;

/** @param endpoints stand in for a discovery that no flag can name */
export function commandFor(
  name: 'init' | 'recover',
  { address, clusterName, discover, hasSecret }: Addressee,
  endpoints: readonly string[] = [address],
): string {
  const where = discover ? ['--discover', discover] : ['--endpoints', endpoints.join()];
  const words = ['holdfast', name, ...where, '--cluster', clusterName].map(quoted);
  return `\`${words.join(' ')}\`${hasSecret === true ? " with the service's secret" : ''}`;
}

function quoted(word: string): string {
  return /^[\w:.,/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
