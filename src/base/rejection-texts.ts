/**
 * Rewords rejections of the registry for people. Their texts are replicated: snapshots keep them
 * for retries, and their length counts against limits. So `apply` keeps each text for ever, and a
 * better one is added here. Patterns are anchored, so that they leave quoted keys alone.
 */
const SEE_LEVEL = '`holdfast level` shows what the cluster waits for';
const CLIENT_BUG = 'the client has a bug or an incompatible release: please report it';
const MALFORMED = `the cluster rejected a malformed internal request; ${CLIENT_BUG} (detail: $&)`;
const CHECK_RELEASES = 'check that client and node run compatible releases';
const TOO_MANY_WRITES = 'this client has too many writes in flight (await some, then retry)';
const GIVE_SESSION =
  'open one with `registry.openSession()` or `holdfast session open`, and pass it in the option ' +
  '`session` (--session)';
const MORE_MEMORY = 'give the nodes more memory (--max-old-space-size, maxStateBytes)';

const REWORDINGS: readonly (readonly [replicated: RegExp, shown: string])[] = [
  [/^this login has ended, or was taken away:/, 'the credential expired or was revoked:'],
  [/^only users may use this registry:/, 'this cluster requires authentication:'],
  [/^(user "[^"]*"|a client that has not logged in) lacks the right/, '$1 lacks the permission'],
  [/: that takes the right ("operate", and an admin [^"]*)$/, ': that needs the permission $1'],
  [/ an admin gives this right (with `holdfast role grant [^`]*`)$/, ' an admin can grant it $1'],
  [
    /^somebody else has changed the rights: .*/,
    'another client has changed users or roles meanwhile, so this request was not applied: retry',
  ],
  [
    /^nobody could change rights any more: (`.*`) .*/,
    'this would leave no admin with a credential that never expires: $1 adds one',
  ],
  [
    /^a token cannot replace a login with .*/,
    'cannot replace this token: the client is logged in with it, or with a token created from ' +
      'it, so the new token would be revoked too. Log in with a password or certificate, and retry',
  ],
  [/^(there is no|users, roles,) login(?=s and| of user| with the id)/, '$1 credential'],
  [/^(users, roles, credentials and quotas) of/, '$1 would take'],
  [/^(there may be \d+) logins/, '$1 credentials'],
  [/^(there may be \d+) grants/, '$1 permissions'],
  [/^there may be (?=\d)/, 'there may be at most '],
  [/^there may be .* in one role: [\w ]+$/, '$&, with `holdfast role revoke`'],
  [/^there may be .* of one user: [\w ]+$/, '$&, with `holdfast user remove-login`'],
  [/^there is no credential with the id \d+$/, '$&: `holdfast user list` shows the ids'],
  [/^the name (".*") in certificates stands for/, 'the certificate name $1 authenticates'],
  [/^the certificate name .* already$/, '$&: to free it, use `holdfast user remove-login`'],
  [/^a grant of names above/, 'the key or prefix of a permission is longer than'],
  [/^a grant allows nothing$/, 'a permission must allow read, write or lock'],
  [/^a grant (from .*) has no names$/, 'a permission $1 has an empty range'],
  [
    /^a user's name has no colon, unlike (.*)/,
    `a colon in the user name $1 needs cluster level 4: omit it, or upgrade; ${SEE_LEVEL}`,
  ],
  [/^a (\w+)'s name has (1 to [\w ,]+), unlike /, 'a $1 name must have $2; got '],
  [
    /^(lock .*: session \d+) has no place (with token \d+;[\w ]+)$/,
    '$1 neither holds it nor waits for it $2',
  ],
  [/^(lock .*): (token \d+) is not its holder's(;[\w ]+)$/, '$1 is not held with fencing $2$3'],
  [
    /^(machine "[^"]*": lock .*): (token \d+) is not its holder's; ([\w ]+)$/,
    '$1 is not held with fencing $2 ($3), so the command was rejected: acquire the lock again',
  ],
  [
    /^(lock .*) was lost with (session \d+): only a break ends its lock-delay$/,
    '$1 is lost already, because $2 has ended. It becomes free by itself once its `lockDelay` ' +
      'has passed: wait, or use `holdfast lock-break` once you know that its holder has stopped',
  ],
  [
    /^(session \d+) is in the queue of (.*) already: it must leave (before it asks [\w ]+)$/,
    '$1 already holds or waits for lock $2: it must release the lock $3',
  ],
  [/^(session \d+) is over, (so [\w ']+)$/, '$1 has ended, $2: acquire the lock again'],
  [/^a lock held (\w+) has no permits [\w ]+$/, '$1 locks take neither `permits` nor `limit`'],
  [/^(permits must be from 1 to) the limit, not (\d+) of (\d+)$/, '$1 the limit of $3, not $2'],
  [/^the (authors|users) of \d+ [\w ]+: at most \d+ at once$/, 'cannot look up $&'],
  [/^(queue .*?) dead here\. /, '$1 failed jobs in this queue. '],
  [/\. Put tenants into the data of jobs$/, '. Let several kinds of jobs share one queue'],
  [/^("[^"]*" threw: key ".*"): (name its prefix in `writes`[\w ]+)$/, '$1 is not writable: $2'],
  [/^(machine "[^"]*": this command is internal:) only [\w ]+$/, '$1 clients may not send it'],
  [/ needs a session to act for$/, ` needs a session: ${GIVE_SESSION}`],
  [
    /^a map is (opened|detached) (from )?for a session$/,
    `a map cannot be $1 without a session: ${GIVE_SESSION}`,
  ],
  [/^(map ".*") prunes, so (?=entries belong to)/, '$1 has the option `prune`, so its '],
  [/^(machine "[^"]*":) the machine has (?=\d+ timers)/, '$1 it has reached its limit of '],
  [
    /^there is no room for a result of this size, which is kept for retries:/,
    'the command was not applied, because there is no room for its large result:',
  ],
  [/(: it expired, was closed, or never) was$/, '$1 existed'],
  [/^unacknowledged answers /, `${TOO_MANY_WRITES}: unacknowledged responses `],
  [/^sequence (?=\d+ is more than \d+ \(maxWindow\))/, `${TOO_MANY_WRITES}: sequence number `],
  [
    /^(sequence \d+ arrived after [\w ]+|the write follows [\w ,]+)(: send that one first)?$/,
    "this client's writes reached the cluster out of order ($1), so this one was rejected: retry",
  ],
  [/, and (\d+) is in force(\. `holdfast status`[\w ]+)$/, ', but version $1 is active$2'],
  [
    /: it begins once every node was started with it(\. [\w `]+)$/,
    ': start all nodes with it$1. A new one waits a minute, so that you can roll back',
  ],
  [/\. Commands that make it smaller are carried out$/, `. Delete data, or ${MORE_MEMORY}`],
  [
    /^the command cannot be carried out yet: [a-z ]+ level (\d+), this one is at (\d+)/,
    `the command needs cluster level $1, but the cluster is at level $2: ${SEE_LEVEL}`,
  ],
  [/^(the \w+ cannot be read:) no ([a-z ]+?)(?: type)? has the number/, '$1 unknown $2 type'],
  [
    /^the (\w+) cannot be read: (?=transactions nested|it changes the keys|its lists have)/,
    'the $1 is too large: ',
  ],
  [/^the (command|query) cannot be read: .*/, `$&; ${CHECK_RELEASES}`],
  [/^joined commands cannot be joined again$/, 'a batch cannot contain a batch'],
  [/^(a command of type \w+) is not joined to others$/, '$1 cannot be part of a batch'],
  [
    / needs level (\d+); `holdfast level` shows the level$/,
    ` needs cluster level $1: ${SEE_LEVEL}`,
  ],
  [/^an edge needs a session as its peer, not 0$/, '`peer` must be a session id, not 0'],
  [
    /^(session \d+) cannot be the peer of an edge: .*/,
    '$1 does not exist: as `peer` of a link or monitor, give the id of an open session',
  ],
  [/^(table "[^"]*" has \d+ entries) and edges(: the limit)/, '$1, links and monitors$2'],
  [/^(session \d+ has \d+) edges (and unacknowledged notices)/, '$1 links, monitors $2'],
  [
    /^hash trees are locked for a session, and none is named$/,
    `locking the hash trees needs a session: ${GIVE_SESSION}`,
  ],
  // These lack a next step.
  [/^("[^"]*" threw: )?expected the counts [\w ]+ effects$/, MALFORMED],
  [/^("[^"]*" threw: )?expected at most \d+ ids of dead letters$/, '$&: send fewer in each call'],
  [
    /^("[^"]*" threw: )?an acknowledgement is a list of ids of effects$/,
    '$1`acknowledge` takes an array of strings: pass the `id` of each completed effect',
  ],
  [/^("[^"]*") threw: (propose commands|query) through `use\(node\)`$/, 'unknown request for $1'],
  [/^(unknown request for "[^"]*"|a request of jobs has an invalid (type|policy))$/, MALFORMED],
  [/^(version 0 of "[^"]*"|only the leader may sweep jobs)$/, MALFORMED],
  [/^(a sequence number needs a session|acknowledged \d+ must be below [\w ']+)$/, MALFORMED],
  [/^(this hash of a password has [\w ,]+|a \w+ is checked by hashes of \d+ bytes)$/, MALFORMED],
  [/^(a batch cannot contain a batch|[\w ]+ cannot be part of a batch)$/, MALFORMED],
  [/^key ".*" is reserved: keys that [^:]+ (registry's own|unlock only)$/, '$&; use another key'],
  [/^map "[^"]*" of revision \d+ was dropped: [\w ]+$/, '$&; open the map again'],
  [/^there is no quota for keys that begin with "[^"]*"$/, '$&: see `holdfast quota list`'],
  [/^history does not reach back so far: [\w ]+$/, '$&; choose a later time'],
  [
    /^(queue .+): the nodes are short of memory for the state$/,
    "$1 cannot be created, because the cluster's data have reached their memory limit: " +
      `delete data, or ${MORE_MEMORY}`,
  ],
  [
    /^(the nodes are short of memory for the state, and) its (next job is large: delete data)$/,
    `$1 the queue's $2, or ${MORE_MEMORY}`,
  ],
  [
    /^(the nodes are short of memory) for results, [\w ()]+$/,
    '$1, so each client may have only one write in flight, and this one was rejected: retry ' +
      `after the earlier one, delete data, or ${MORE_MEMORY}`,
  ],
  [/^the [\w ?]+ of this request of jobs needs a cluster level above \d+$/, `$&: ${SEE_LEVEL}`],
  [/^(a request of jobs has an invalid) date$/, '$1 option `at`'],
  [
    /^a request of jobs has an invalid delay$/,
    "a job's delay is longer than 8,000 years: correct `delay` or `retryDelay`",
  ],
  [
    /^a request of jobs (has an invalid [\w `]+)$/,
    `this call to the job queues $1; correct that argument, or ${CHECK_RELEASES}`,
  ],
  [
    /^"[^"]*" is in use as [\w ]+, not as [\w ]+$/,
    'lock $&; use the same options for this name everywhere, or another name',
  ],
  [/\b\d+ of (\d+) permits(?<=^lock "[^"]*" is in use as [^;]*)/g, 'a semaphore with limit $1'],
  [
    /^session \d+ is no longer in the queue of lock "[^"]*" with token \d+: it was removed$/,
    '$&; stop any work that the lock protects, and acquire the lock again',
  ],
  [/^session \d+ is not open for this login: [\w ,]+ logged in$/, '$&; open a new session'],
  [/^(there is no map "[^"]*"): it was never opened, or dropped$/, '$1: opening a map creates it'],
  [/^map "[^"]*": it was created with \w+ \w+, not \w+$/, '$&; open it with its original options'],
  [
    /^sequence (\d+) was acknowledged \(all up to \d+ are\)$/,
    'this write (sequence number $1) may have been applied, but its result is no longer stored: ' +
      'read the data before you repeat it',
  ],
  [
    /^an operator had this command skipped \([\w-]+\)$/,
    '$&, so it was not applied: do not send it again until the cause is fixed. ' +
      'See docs/operators/runbooks/failing-entry.md',
  ],
  // These come last, because patterns above match the replicated beginning.
  [/^(this cluster has no |result of \d+ bytes from )?machine "/, '$1state machine "'],
  [/^"[^"]*" threw: /, 'state machine $&'],
];

/** Returns the text to show for a rejection. Any other message is returned as it is. */
export function shownRejection(message: string): string {
  return REWORDINGS.reduce((text, [pattern, shown]) => text.replace(pattern, shown), message);
}
