/** The gate's rows for a store of one machine, whose record may come from another directory. */
import type { Candidate } from '../../src/backups/gate.ts';
import type { ROWS } from './backup-gate-rows.ts';
import { storage } from './backup-gate-storage.ts';

const THERE = { clusterId: 'a', start: 'begin', beat: 9, secrets: ['s'], holder: 'there' };
const NEXT = { ...THERE, clusterId: 'b', parent: 'a', keptIndex: 20 };

const held = (seconds = 0) => storage([THERE], ['1-1-10'], seconds);
const STOPPED = storage([THERE], ['1-1-10-final']);
const SUCCEEDED = storage([THERE, NEXT], ['2-2-99-final']);
const on = (bootstrapper: string, node: Candidate['node'], more = {}) => {
  const log = { clusterId: 'a', term: 1, index: 20, bootstrapper };
  return { node, log, ...more };
};

export const VOLUME_ROWS: typeof ROWS = [
  ['a restart in the same place', held(), on('there', 'sealed'), 'resume'],
  ['a volume that has moved, or its copy', held(), on('here', 'sealed'), 'bypass'],
  ['while it serves', held(5), on('here', 'serving'), 'wait owner'],
  ['after 15 s of silence', held(15), on('here', 'serving'), 'resume'],
  ['a former holder that stops', held(), on('here', 'stopping', { tenancy: 'owner' }), 'resume'],
  ['a volume that has moved after a stop', STOPPED, on('here', 'sealed'), 'claim resume'],
  [
    'a copy whose source has stopped',
    STOPPED,
    on('here', 'serving', { tenancy: 'copy' }),
    'wait two-clusters',
  ],
  [
    "a volume behind another machine's claim",
    storage([THERE, { ...NEXT, clusterId: '' }], ['1-1-10']),
    on('here', 'sealed'),
    'wait owner',
  ],
  ['a volume after a possible copy', SUCCEEDED, on('here', 'sealed'), 'yield saves discards'],
  ["a replica's disk after one machine", SUCCEEDED, on('here', 'closed'), 'yield discards'],
];
