/** What nodes send each other when their certificates are checked: see `tcp/peer-verifier.ts`. */
import type { FieldReader, FieldWriter } from '../base/index.ts';
import type { NodeId } from '../raft/index.ts';

export interface Credentials {
  /** The members that this node knows, as `id=address,...`. */
  readonly members?: string;
  /** A token made by `makeToken`; '' for none. */
  readonly joinToken?: string;
}

/** The nodes that this node treats as members: see `src/node/members/known-members.ts`. */
export type MembersOnRecord = Readonly<
  Record<
    NodeId,
    {
      readonly address: string;
      /** '' before the member's store was seen. */
      readonly storeId: string;
      /** The member's address in this node's own peer list, if that differs. */
      readonly listed?: string;
      /** No membership that this node knows names it, so it is not announced to other nodes. */
      readonly isAssumed?: boolean;
    }
  >
>;

/** The numbers of an identity's fields. */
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
