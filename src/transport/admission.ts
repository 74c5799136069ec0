/**
 * Decides whether two nodes may be connected. Every transport makes these checks before it calls
 * the node's own check, `admit`.
 */
import type { NodeId } from '../raft/index.ts';
import { isTooOld, tooOld, type Rejection } from '../wire/index.ts';
import type { PeerIdentity } from './contract.ts';

export interface AdmissionQuestion {
  readonly own: PeerIdentity;
  readonly peer: PeerIdentity;
  /** The peer that the dialer wanted to reach, and its address; undefined on the accepting side. */
  readonly expected: { readonly id: NodeId; readonly address: string } | undefined;
  /** The node's own check, made last. Returns the reason to reject the peer, or undefined. */
  readonly admit: (peer: PeerIdentity) => string | undefined;
}

const CHECK_PEERS = "check the nodes' ids and peer addresses";

/** Returns why the two nodes may not be connected, or undefined. Both sides use the same rules. */
export function checkPeer(question: AdmissionQuestion): Rejection | undefined {
  const { own, peer, expected } = question;
  if (own.clusterName !== peer.clusterName) {
    const reason =
      `'${peer.id}' has the cluster name '${peer.clusterName}', ` +
      `but '${own.id}' has '${own.clusterName}'`;
    const remedy = "check the nodes' cluster names and peer addresses";
    return { code: 'wrong-cluster', reason: `${reason}: ${remedy}` };
  }
  if (own.clusterId !== '' && peer.clusterId !== '' && own.clusterId !== peer.clusterId) {
    const reason =
      `wrong cluster: '${peer.id}' has the cluster id ${peer.clusterId}, ` +
      `but '${own.id}' has ${own.clusterId}`;
    const remedy = "check the nodes' peer addresses and data directories";
    return { code: 'wrong-cluster', reason: `${reason}: ${remedy}` };
  }
  const { release } = peer.release;
  if (isTooOld(release)) return tooOld(`'${peer.id}'`, release);
  if (peer.id === own.id) {
    // The peer has this node's id, so it is rejected in any case. Still call `admit`, because this
    // node may have to abort its own start.
    const reason = question.admit(peer) ?? sameId(own, peer);
    return { code: 'configuration-mismatch', reason };
  }
  if (expected !== undefined && peer.id !== expected.id) {
    const reason = `'${expected.id}' expected at ${expected.address}, but '${peer.id}' responded`;
    return { code: 'configuration-mismatch', reason: `${reason}: ${CHECK_PEERS}` };
  }
  const reason = question.admit(peer);
  return reason === undefined ? undefined : { code: 'configuration-mismatch', reason };
}

/** Repeats `checkPeer` for an existing connection, after one side's identity has changed. */
export function recheckPeer(own: PeerIdentity, peer: PeerIdentity): Rejection | undefined {
  return checkPeer({ own, peer, expected: undefined, admit: () => undefined });
}

function sameId(own: PeerIdentity, peer: PeerIdentity): string {
  if (own.storeId === peer.storeId && own.storeId !== '') {
    const what = `this node reached itself at ${peer.address}`;
    return `duplicate node id '${own.id}': ${what}; ${CHECK_PEERS}`;
  }
  const what = `${peer.address} and ${own.address} both use it`;
  return `duplicate node id '${own.id}': ${what}; give each node its own id`;
}
