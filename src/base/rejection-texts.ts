/**
 * Rewords rejections of the registry for people. Their texts are replicated: snapshots keep them
 * for retries, and their length counts against limits. So `apply` keeps each text for ever, and a
 * better one is added here. Patterns are anchored, so that they leave quoted keys alone.
 */
const SEE_LEVEL = '`holdfast level` shows what the cluster waits for';
const CHECK_RELEASES = 'check that client and node run compatible releases';

const REWORDINGS: readonly (readonly [replicated: RegExp, shown: string])[] = [
  [/^this login has ended, or was taken away:/, 'the credential expired or was revoked:'],
  [/^only users may use this registry:/, 'this cluster requires authentication:'],
  [/^(user "[^"]*"|a client that has not logged in) lacks the right/, '$1 lacks the permission'],
  [/: that takes the right ("operate", and an admin [^"]*)$/, ': that needs the permission $1'],
  [/ an admin gives this right (with `holdfast role grant [^`]*`)$/, ' an admin can grant it $1'],
  [
    /^somebody else has changed the rights:/,
    'another client has changed users or roles, so retry:',
  ],
  [
    /^nobody could change rights any more: (`.*`) .*/,
    'this would leave no admin with a credential that never expires: $1 adds one',
  ],
  [/^(a token cannot replace) a login with .*/, '$1 a credential that it was created with'],
  [/^a grant allows nothing$/, 'a permission must allow read, write or lock'],
  [/^a grant (from .*) has no names$/, 'a permission $1 has an empty range'],
  [/^a user's name has no colon, unlike (.*)/, 'a colon in the user name $1 needs cluster level 4'],
  [/^(lock .*: session \d+) has no place (with token \d+;[\w ]+)$/, '$1 is not in its queue $2'],
  [/: only a break ends its lock-delay$/, ': wait for its lock-delay to end, or break the lock'],
  [/ needs a session to act for$/, ' needs a session'],
  [/^a map is (opened|detached) (from )?for a session$/, 'a map cannot be $1 without a session'],
  [/ prunes, so (entries belong to sessions: [\w ]+)$/, ' has the option `prune`, so its $1'],
  [/(: it expired, was closed, or never) was$/, '$1 existed'],
  [/^unacknowledged answers /, 'unacknowledged responses '],
  [/, and (\d+) is in force(\. `holdfast status`[\w ]+)$/, ', but version $1 is active$2'],
  [/: it begins once every node was started with it(\. [\w `]+)$/, ': start all nodes with it$1'],
  [/\. Commands that make it smaller are carried out$/, '. Delete data, or give them more memory'],
  [
    /^the command cannot be carried out yet: [a-z ]+ level (\d+), this one is at (\d+)/,
    `the command needs cluster level $1, but the cluster is at level $2: ${SEE_LEVEL}`,
  ],
  [/^(the \w+ cannot be read:) no ([a-z ]+?)(?: type)? has the number/, '$1 unknown $2 type'],
  [/^the (command|query) cannot be read: .*/, `$&; ${CHECK_RELEASES}`],
  [/^joined commands cannot be joined again$/, 'a batch cannot contain a batch'],
  [/^(a command of type \w+) is not joined to others$/, '$1 cannot be part of a batch'],
];

/** Returns the text to show for a rejection. Any other message is returned as it is. */
export function shownRejection(message: string): string {
  return REWORDINGS.reduce((text, [pattern, shown]) => text.replace(pattern, shown), message);
}
