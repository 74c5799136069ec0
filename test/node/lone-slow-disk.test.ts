/** A node with a slow disk that is the only one able to lead. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';
import type { CampaignPermit } from '../../src/node/calls/campaign-permit.ts';
import { DiskHealth } from '../../src/node/disk/disk-health.ts';
import type { DiskWriter } from '../../src/node/disk/disk-writer.ts';
import { CallTiming, defaultSettings } from '../../src/node/index.ts';
import { Instruments } from '../../src/node/runtime/instruments.ts';
import type { NodeId, Raft } from '../../src/raft/index.ts';

/** Whether a leader steps down when none of these voters can be reached. */
function givesUp(voters: readonly string[]): boolean {
  const said: string[] = [];
  const runtime = {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment: new SimulatedProcess(new World(), 'a'),
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion: () => void) => completion(),
    schedule: () => undefined,
  };
  const raft = { role: 'leader', leader: 'a', membership: { voters, outgoing: [] } };
  const permit = { forbid: (party: string) => void said.push(party) };
  const health = new DiskHealth(
    runtime,
    raft as unknown as Raft,
    { failure: undefined } as unknown as DiskWriter,
    permit as unknown as CampaignPermit,
  );
  health.wrote(10 * defaultSettings.slowWriteMs);
  assert.ok(health.unhealthy !== undefined);
  return said.length > 0;
}

test('[NODE-40] the only voter keeps leading with a slow disk', () => {
  assert.equal(givesUp(['a']), false);
  assert.equal(givesUp(['a', 'b', 'c']), true);
});
