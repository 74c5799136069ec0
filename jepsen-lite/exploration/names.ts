/** Nodes are called a, b, c and so on, and have numbers from 0. */
import type { NodeId } from '../../src/raft/index.ts';

const FIRST = 'a'.charCodeAt(0);
const MAX_NODES = 8;

export function nameOf(node: number): NodeId {
  return String.fromCharCode(FIRST + node) as NodeId;
}

export function numberOf(id: string): number {
  return id.charCodeAt(0) - FIRST;
}

/** Returns a number that identifies the directed link between two nodes. */
export function linkOf(from: string, to: string): number {
  return numberOf(from) * MAX_NODES + numberOf(to);
}

export function senderOf(link: number): number {
  return Math.floor(link / MAX_NODES);
}

export function receiverOf(link: number): number {
  return link % MAX_NODES;
}
