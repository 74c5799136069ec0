import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClientEnvironment } from '../../src/client/index.ts';
import type { Link, LinkResult } from '../../src/client/link/link.ts';
import { registrySettings } from '../../src/client/values/settings.ts';
import { NO_SESSION } from '../../src/client/calls/acting-session.ts';
import { Sequencer } from '../../src/client/calls/write-sequencer.ts';
import type { SessionId } from '../../src/registry/index.ts';
import { failure } from './support/harness.ts';
import { callsOver } from './support/calls.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

/** A link that responds to every request with the same bytes. */
function responding(payload: Uint8Array): Link {
  const response: LinkResult = {
    response: { type: 'ok', id: 1, payload },
    sentAtMs: 0,
    wasInDoubt: false,
  };
  return {
    nodeId: 'a',
    call: () => Promise.resolve(response),
    begin: (_, outcome) => outcome.onResponse(response),
    watch: () => assert.fail('nothing is watched'),
    onArrival: () => undefined,
    close: () => undefined,
  };
}

test('[API-124] an unreadable response is a distinct error, with the right outcome', async () => {
  const calls = callsOver(responding(new Uint8Array([255, 1, 2])), systemClientEnvironment);
  const { requestTimeoutMs } = registrySettings({});
  const deadline = fixedDeadline(systemClientEnvironment, requestTimeoutMs);
  const read = await failure(calls.query({ type: 'stats' }, 'linearizable', deadline));
  assert.equal(read.code, 'wrong-version');
  assert.equal(read.outcome, 'not-applied');
  assert.match(read.message, /the node's response is malformed: .*; check that client and node/);
  const write = await failure(calls.proposeAs({ type: 'tick' }, NO_SESSION, deadline));
  assert.equal(write.code, 'wrong-version');
  assert.equal(write.outcome, 'unknown');
});

test('[API-125] the number of a write that could not be sent is settled', async () => {
  const link: Link = {
    ...responding(new Uint8Array(0)),
    begin: () => {
      throw new TypeError('no such thing');
    },
  };
  const calls = callsOver(link, systemClientEnvironment);
  const sequencer = new Sequencer(2);
  const actor = { session: 1 as SessionId, sequencer, gone: () => undefined };
  const deadline = fixedDeadline(systemClientEnvironment, 1000);
  for (let number = 1; number <= 5; number++) {
    await assert.rejects(calls.proposeAs({ type: 'tick' }, actor, deadline), TypeError);
    assert.equal(sequencer.acknowledged, number);
  }
});
