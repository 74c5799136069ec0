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
  ['somebody else has changed the rights: they were', 'users or roles, so retry: they were'],
  [
    'nobody could change rights any more: `holdfast user add` adds an admin with a login',
    'no admin with a credential that never expires: `holdfast user add` adds one',
  ],
  ['a token cannot replace a login with which it would end', 'replace a credential that'],
  ['a grant allows nothing', 'a permission must allow'],
  ['a grant from "b" to "a" has no names', 'from "b" to "a" has an empty range'],
  ['a user\'s name has no colon, unlike "a:b"', 'name "a:b" needs cluster level 4'],
  [
    'lock "a": session 1 has no place with token 2; session 3 holds it with token 4',
    'session 1 is not in its queue with token 2; session 3 holds it with token 4',
  ],
  ['lock "a" was lost with session 1: only a break ends its lock-delay', 'or break the lock'],
  ['a map is detached from for a session', 'cannot be detached without a session'],
  [
    'map "m" prunes, so entries belong to sessions: put needs a session to act for',
    'has the option `prune`, so its entries belong to sessions: put needs a session',
  ],
  ['session 1 is not open: it expired, was closed, or never was', 'or never existed'],
  ['unacknowledged answers of the session exceed 7 bytes', 'unacknowledged responses of'],
  [
    `machine "m": this command needs version 2, and 1 is in force. ${SEE_STATUS}`,
    `needs version 2, but version 1 is active. ${SEE_STATUS}`,
  ],
  [
    `this cluster has no machine "m": it begins once every node was started with it. ${SEE_STATUS}`,
    `"m": start all nodes with it. ${SEE_STATUS}`,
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
  ['queue mails: the nodes are short of memory for the state', 'cannot be created'],
  ['"s" is in use as 1 of 3 permits, not as exclusive', 'use the same options'],
  ['sequence 4 was acknowledged (all up to 5 are)', 'read the data before you repeat it'],
  ['an operator had this command skipped (1207-0-9f3a61c4)', 'do not send it again'],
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
