/** Encodes the part of a node's status that only replicas (auto-joining nodes) have. */
import { MalformedBytesError, oneLine, REPLICA_ROLES, REPLICA_STATES } from '../base/index.ts';
import type { ByteReader, ByteWriter, ReplicaStatus, ReplicaSummary } from '../base/index.ts';

export function writeReplicaStatus(writer: ByteWriter, status: ReplicaStatus): void {
  writer.text(status.role).text(status.zone).text(status.waitsFor).text(status.otherCluster);
  writer.varint(status.wantedVoters).varint(status.replicas.length);
  for (const { id, address, zone, role, state } of status.replicas) {
    writer.text(id).text(address).text(zone).text(role).text(state);
  }
}

/** @throws MalformedBytesError */
export function readReplicaStatus(reader: ByteReader): ReplicaStatus {
  const line = (): string => oneLine(reader.text());
  const choice = <T extends string>(choices: readonly T[]): T => {
    const text = line();
    const found = choices.find((one) => one === text);
    if (found === undefined) throw new MalformedBytesError(`unknown enum value: ${text}`);
    return found;
  };
  const own = { role: choice(REPLICA_ROLES), zone: line(), waitsFor: line(), otherCluster: line() };
  const wantedVoters = reader.varint();
  const replicas: ReplicaSummary[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const identity = { id: line(), address: line(), zone: line() };
    replicas.push({ ...identity, role: choice(REPLICA_ROLES), state: choice(REPLICA_STATES) });
  }
  return { ...own, wantedVoters, replicas };
}
