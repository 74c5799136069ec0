/** Decides whether authentication would keep everyone out who has no login. */
import { HoldfastError } from '../base/index.ts';
import { isOfSecret } from '../wire/index.ts';
import type { RegistryServiceOptions } from './service-options.ts';

const TO_VERIFY = 'start all nodes with --tls-ca, --tls-cert and --tls-key, or the option tls';
const TO_ACCEPT =
  'To accept that, start the nodes with HOLDFAST_INSECURE=true, or the option insecure';

type Node = Pick<RegistryServiceOptions, 'node' | 'peerRule' | 'tls' | 'replica' | 'exposure'>;

/** Returns the error for a request to enable authentication, if a way in would remain. */
export function checkNoWayIn(node: Node): HoldfastError | undefined {
  const way = wayIn(node);
  if (way === undefined) return undefined;
  return new HoldfastError('invalid-argument', `authentication stays disabled: ${way}`);
}

function wayIn({ node, peerRule, tls, replica, exposure }: Node): string | undefined {
  // The replica's own client would be locked out, so `insecure` is no remedy.
  if (replica !== undefined && peerRule === undefined) {
    const rule =
      'without certificates, anyone who reaches a replica can join the cluster and read all data';
    return `${rule}. First deploy the replicas with tls.cert, tls.key and tls.ca`;
  }
  if (exposure === undefined || exposure.isInsecure) return undefined;
  if (isOfSecret(tls)) {
    const rule = 'whoever has the secret needs no login, and has all permissions';
    return `${rule}. Replace the secret by certificates: ${TO_VERIFY}. ${TO_ACCEPT}`;
  }
  if (peerRule === 'any') {
    const rule = 'any certificate of the CA can join as a node, and read all data without a login';
    return `${rule}. Set --peer-certificates to id or address on all nodes. ${TO_ACCEPT}`;
  }
  const isAlone = Object.keys(node.members ?? {}).length === 1;
  if (peerRule !== undefined || (isAlone && exposure.isOnLoopback)) return undefined;
  const rule = 'without TLS certificates, anyone who reaches a node can join as one';
  return `${rule}, and read all data without a login. First ${TO_VERIFY}. ${TO_ACCEPT}`;
}
