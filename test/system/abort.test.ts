import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { onAbort } from '../../src/system/index.ts';

test('[API-161] the listeners of a signal that were not removed are called in order', () => {
  const controller = new AbortController();
  const { signal } = controller;
  const called: string[] = [];
  const listen = (name: string) => onAbort(signal, () => called.push(name));

  const removeFormer = listen('former');
  removeFormer();
  assert.equal(getEventListeners(signal, 'abort').length, 0);

  const removers = ['first', 'a', 'middle', 'b', 'last'].map(listen);
  for (const at of [0, 2, 4, 2]) removers[at]!();
  removeFormer();
  const removeC = onAbort(signal, () => (removeC(), called.push('c')));
  listen('d');
  assert.equal(getEventListeners(signal, 'abort').length, 1);
  controller.abort();
  assert.deepEqual(called, ['a', 'b', 'c', 'd']);
  assert.equal(getEventListeners(signal, 'abort').length, 0);
});
