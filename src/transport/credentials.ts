/**
 * The fields of a node's identity that help a peer to authorize it when certificates are required:
 * see `tcp/peer-verifier.ts`.
 */
import type { FieldReader, FieldWriter } from '../base/index.ts';
import type { NodeId } from '../raft/index.ts';

export interface Credentials {
  /** The members that this node knows, as `id=address,...`. */
  readonly members?: string;
  /** The join token that admits this node, made by `makeToken`; '' for none. */
  readonly joinToken?: string;
}

/** The nodes that this node treats as members: see `src/node/members/known-members.ts`. */
export type MembersOnRecord = Readonly<
  Record<
    NodeId,
    {
      readonly address: string;
      /** The id of the member's store; '' until that is known. */
      readonly storeId: string;
      /** The member's address in this node's own peer list, if that differs from `address`. */
      readonly listed?: string;
      /**
       * True if this node only assumes that the peer is a member: no membership that it knows lists
       * the peer. Assumed members are not announced to other nodes.
       */
      readonly isAssumed?: boolean;
    }
  >
>;

/**
 * The field numbers of the credentials in an encoded identity. `identity-codec.ts` has the rest.
 */
const Field = { members: 30, joinToken: 31 } as const;

export function writeCredentials(fields: FieldWriter, { members, joinToken }: Credentials): void {
  if (members !== undefined) fields.text(Field.members, members);
  if (joinToken !== undefined) fields.text(Field.joinToken, joinToken);
}

export function readCredentials(fields: FieldReader): Credentials {
  return {
    ...(fields.has(Field.members) ? { members: fields.text(Field.members) } : {}),
    ...(fields.has(Field.joinToken) ? { joinToken: fields.text(Field.joinToken) } : {}),
  };
}
