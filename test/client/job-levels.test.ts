/** A client sends only those requests and fields of jobs that the cluster's level has. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { JobsHost } from '../../src/client/jobs/host.ts';
import { ClientJobs } from '../../src/client/jobs/jobs.ts';
import { JOB_REQUESTS } from '../../src/registry/schema/index.ts';

// No release has such requests yet, so two present ones stand for them.
// In hooks, since other files may share this process.
const released = structuredClone(JOB_REQUESTS);
before(() => {
  Object.assign(JOB_REQUESTS.add, { key: 'strictJobRequests' });
  Object.assign(JOB_REQUESTS.retry, { type: 'strictJobRequests' });
});
after(() => void Object.assign(JOB_REQUESTS, released));

/** A client that learns the cluster's level from its first response. */
function clientAt(level: number) {
  const sent: string[] = [];
  let reported = 0;
  const respond = async (body: Uint8Array) => {
    sent.push(JSON.parse(Buffer.from(body).toString()).type);
    await Promise.resolve();
    reported = level;
    return { payload: Buffer.from('{}'), revision: 0 };
  };
  const machine = { query: respond, propose: ({ body }: { body: Uint8Array }) => respond(body) };
  const host = { machine, level: () => reported, isInMemory: async () => false };
  return { jobs: new ClientJobs(host as unknown as JobsHost), sent };
}

test('[JOB-23] a request or field of a later level is not sent, and names that level', async () => {
  const { jobs, sent } = clientAt(5);
  const message = /^this call needs cluster level 6: every node must run 0\.6\.0 or later/;
  const early = { code: 'wrong-version', outcome: 'not-applied', message };
  await assert.rejects(jobs.queue('q').add(1, { key: 'k' }), early);
  await assert.rejects(jobs.queue('q').op(1, { key: 'k' }), early);
  await assert.rejects(jobs.retry('q:1'), early);
  await jobs.queue('q').add(1);
  assert.deepEqual(sent, ['list', 'list', 'list', 'add']);
});

test('[JOB-23] a client asks for the level only until it knows that it suffices', async () => {
  const { jobs, sent } = clientAt(6);
  await jobs.retry('q:1');
  await jobs.queue('q').add(1, { key: 'k' });
  assert.deepEqual(sent, ['list', 'retry', 'add']);
});
