/** The permissions that each command and query requires. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { permissionsForCommand } from '../../src/registry/authorization/command-permissions.ts';
import { permissionsForQuery } from '../../src/registry/authorization/query-permissions.ts';
import { COMMANDS, inWords, NOW, QUERIES } from './permission-tables.ts';

test('[SM-140] each command needs the rights of its line, a transaction all of its parts', () => {
  for (const [command, ...required] of Object.values(COMMANDS).flat()) {
    assert.deepEqual(inWords(permissionsForCommand(command, NOW)), required, command.type);
  }
});

test('[SM-141] each query needs the rights of its line, also where it reads keys as stored', () => {
  for (const [query, ...required] of Object.values(QUERIES).flat()) {
    assert.deepEqual(inWords(permissionsForQuery(query, NOW)), required, JSON.stringify(query));
  }
});
