/** Commands beside a service on one machine take the key of its port from its folder. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { parseAddress } from '../../src/wire/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { prints, Project } from './one-machine/project.ts';

const CLI = resolve('bin/holdfast.js');

test('[SERVICE-1521] commands and `holdfast page` need no secret', async () => {
  await using project = new Project();
  await project.serve(1);
  assert.equal(await project.start([CLI, 'put', 'k', 'private']).ended, 0);
  const [listen = ''] = await freeAddresses(1);
  const page = project.start([CLI, 'page', '--port', String(parseAddress(listen).port)]);
  await prints(page, /http:\S+\n/);
  const response = await fetch(`${/http:\S+/.exec(page.output)![0]}ui/key?key=k`);
  assert.match(await response.text(), /private/);
});
