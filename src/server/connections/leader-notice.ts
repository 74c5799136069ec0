import { supports } from '../../base/index.ts';
import type { LeaderNotice } from '../../protocol/index.ts';
import type { RegistryView } from '../../registry/index.ts';

/** What a node tells every client about its cluster, even before the client has logged in. */
export function leaderNotice(
  address: string,
  members: readonly string[],
  level: number,
  { rights, revision }: Pick<RegistryView, 'rights' | 'revision'>,
): LeaderNotice {
  return {
    type: 'leader',
    id: 0,
    address,
    ...(members.length > 0 && { members }),
    ...(supports(level, 'storedLevel') && { level }),
    ...(supports(level, 'openingCommands') && rights.isOpen && { revision }),
  };
}
