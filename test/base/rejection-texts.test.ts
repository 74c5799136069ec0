import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shownRejection } from '../../src/base/index.ts';

const GRANT = 'with `holdfast role grant ROLE operate`';
const SEE_STATUS = '`holdfast status` shows what the cluster waits for';

/** Rejections as `apply` words them, each with a part of the text that people get. */
const REWORDED: readonly (readonly [replicated: string, shown: string])[] = [
  ['this login has ended, or was taken away: log in again', 'or was revoked: log in again'],
  ['only users may use this registry: log in', 'requires authentication: log in'],
  [
    `user "ada" lacks the right "operate": an admin gives this right ${GRANT}`,
    `user "ada" lacks the permission "operate": an admin can grant it ${GRANT}`,
  ],
  [
    `user "ada" may not: that takes the right "operate", and an admin gives this right ${GRANT}`,
    `that needs the permission "operate", and an admin can grant it ${GRANT}`,
  ],
  ['somebody else has changed the rights: they were', 'so this request was not applied: retry'],
  [
    'nobody could change rights any more: `holdfast user add` adds an admin with a login',
    'no admin with a credential that never expires: `holdfast user add` adds one',
  ],
  [
    'a token cannot replace a login with which it would end',
    'Log in with a password or certificate',
  ],
  [
    'the field keep of this request of jobs needs a cluster level above 6',
    'above 6: `holdfast level` shows what the cluster waits for',
  ],
  ['a grant allows nothing', 'a permission must allow'],
  ['a grant from "b" to "a" has no names', 'from "b" to "a" has an empty range'],
  ['a user\'s name has no colon, unlike "a:b"', 'name "a:b" needs cluster level 4'],
  [
    'lock "a": session 1 has no place with token 2; session 3 holds it with token 4',
    'session 1 neither holds it nor waits for it with token 2; session 3 holds it with token 4',
  ],
  [
    'lock "a" was lost with session 1: only a break ends its lock-delay',
    'or use `holdfast lock-break` once you know that its holder has stopped',
  ],
  ['a map is detached from for a session', 'cannot be detached without a session'],
  [
    'map "m" prunes, so entries belong to sessions: put needs a session to act for',
    'has the option `prune`, so its entries belong to sessions: put needs a session: open one',
  ],
  ['session 1 is not open: it expired, was closed, or never was', 'or never existed'],
  ['unacknowledged answers of the session exceed 7 bytes', 'unacknowledged responses of'],
  [
    `machine "m": this command needs version 2, and 1 is in force. ${SEE_STATUS}`,
    `needs version 2, but version 1 is active. ${SEE_STATUS}`,
  ],
  [
    `this cluster has no machine "m": it begins once every node was started with it. ${SEE_STATUS}`,
    `"m": start all nodes with it. ${SEE_STATUS}. ` +
      'A new one waits a minute, so that you can roll back',
  ],
  ['for the state. Commands that make it smaller are carried out', 'state. Delete data'],
  [
    'the command cannot be carried out yet: it takes a cluster of level 3, this one is at 2',
    'needs cluster level 3, but the cluster is at level 2: `holdfast level`',
  ],
  ['the query cannot be read: no query has the number 9', 'unknown query type 9; check that'],
  ['the command cannot be read: no edge type has the number 9', 'unknown edge type 9; check'],
  ['joined commands cannot be joined again', 'cannot contain a batch'],
  ['a command of type tick is not joined to others', 'tick cannot be part of a batch'],
  ['`at` needs level 4; `holdfast level` shows the level', 'shows what the cluster waits for'],
  ['session 9 cannot be the peer of an edge: it has not been opened yet', 'id of an open session'],
  ['session 3 has 9 edges and unacknowledged notices: the limit is 7', '9 links, monitors and'],
  ['expected the counts of calls of effects', 'an incompatible release: please report it'],
  ['"m" threw: expected the counts of calls of effects', 'rejected a malformed internal request'],
  ['"m" threw: an acknowledgement is a list of ids of effects', 'takes an array of strings: pass'],
  ['"m" threw: expected at most 100 ids of dead letters', 'letters: send fewer in each call'],
  ['a request of jobs has an invalid type', 'please report it (detail: a request of jobs'],
  ['a request of jobs has an invalid date', 'job queues has an invalid option `at`; correct'],
  ['a request of jobs has an invalid delay', '8,000 years: correct `delay` or `retryDelay`'],
  ['"m" threw: query through `use(node)`', 'rejected a malformed internal request'],
  ['"m" threw: no 3', 'state machine "m" threw: no 3'],
  ['"m" threw: key "k": name its prefix in `writes` of the state machine', '"k" is not writable'],
  ['machine "m" was dropped', 'state machine "m" was dropped'],
  [
    'machine "m": this command is internal: only timers and schedules of the machine may give it',
    'state machine "m": this command is internal: clients may not send it',
  ],
  ['there is no login with the id 7', 'there is no credential with the id 7'],
  ['users, roles, logins and quotas of 9 bytes', 'credentials and quotas would take 9 bytes'],
  ['there may be 100 grants in one role: remove', 'at most 100 permissions in one role'],
  ['there may be 100 logins of one user: remove', 'at most 100 credentials of one user'],
  ['the name "a" in certificates stands for user "b" already', '"a" authenticates user "b"'],
  ['a grant of names above 7 bytes (maxKeyBytes)', 'permission is longer than 7 bytes'],
  ['a map\'s name has 1 to 255 bytes, none of them zero, unlike ""', 'of them zero; got ""'],
  ['lock "a": token 2 is not its holder\'s; nobody holds it', 'not held with fencing token 2;'],
  [
    'session 1 is in the queue of "a" as shared already: ' +
      'it must leave before it asks for exclusive',
    'waits for lock "a" as shared: it must release the lock before it asks for exclusive',
  ],
  ["session 1 is over, so it has left the lock's queue", 'acquire the lock again'],
  ['a lock held shared has no permits and no limit', 'shared locks take neither'],
  ['permits must be from 1 to the limit, not 3 of 2', 'the limit of 2, not 3'],
  ['the authors of 9 revisions: at most 7 at once', 'cannot look up the authors'],
  ['queue q is full: with 1 waiting and 2 dead here. Run', '2 failed jobs in this queue. Run'],
  ['at most 7 queues and schedules. Put tenants into the data of jobs', 'share one queue'],
  ['sequence 9 is more than 7 (maxWindow) above 1', 'too many writes in flight'],
  ['sequence 4 arrived after sequence 5 was executed', 'out of order (sequence 4'],
  [
    'the write follows sequence 4 of session 1, which has no result: send that one first',
    'which has no result), so this one was rejected: retry',
  ],
  ['queue mails: the nodes are short of memory for the state', 'cannot be created'],
  ['"s" is in use as 1 of 3 permits, not as exclusive', 'use the same options'],
  ['sequence 4 was acknowledged (all up to 5 are)', 'read the data before you repeat it'],
  ['an operator had this command skipped (1207-0-9f3a61c4)', 'do not send it again'],
  ['lock needs a session to act for', 'a session: open one with `registry.openSession()`'],
  ['a map is opened for a session', 'without a session: open one with'],
  ['hash trees are locked for a session, and none is named', 'needs a session: open one with'],
  ['there may be 100 grants in one role: remove those', 'those, with `holdfast role revoke`'],
  ['there may be 100 logins of one user: remove those', 'with `holdfast user remove-login`'],
  ['there is no login with the id 8', '8: `holdfast user list` shows the ids'],
  ['the name "c" in certificates stands for user "b" already', 'already: to free it, use'],
  [
    'machine "m": lock "a": token 2 is not its holder\'s; nobody holds it',
    'state machine "m": lock "a" is not held with fencing token 2 (nobody holds it), so the',
  ],
  ['machine "m": the machine has 2 timers (maxMachineTimers)', 'reached its limit of 2 timers'],
  ['there is no room for a result of this size, which is kept for retries: the', 'not applied'],
  ['the command cannot be read: transactions nested deeper than 32', 'command is too large: tr'],
  ['a command of type compact is not joined to others', 'rejected a malformed internal request'],
  ['there is no map "m": it was never opened, or dropped', '"m": opening a map creates it'],
  ['the nodes are short of memory for results, so a session has one', 'one write in flight'],
  [
    '"s" is in use as 1 of 3 permits, not as 12 of 15 permits',
    'as a semaphore with limit 3, not as a semaphore with limit 15; use',
  ],
];

test('[API-909] rejections are shown in the standard terms', () => {
  for (const [replicated, shown] of REWORDED) {
    assert.ok(shownRejection(replicated).includes(shown), shownRejection(replicated));
  }
});

test('[API-909] a key that reads like a rejection is quoted as it is', () => {
  for (const [key] of REWORDED) {
    const message = `key "${key}" is changed twice in one transaction`;
    assert.equal(shownRejection(message), message);
  }
});
