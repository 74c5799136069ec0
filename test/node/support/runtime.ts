/** The runtime of the node `a`, for components that are tested without the main loop. */
import { SimulatedProcess } from '../../../jepsen-lite/simulation/process-clock.ts';
import type { World } from '../../../jepsen-lite/simulation/world.ts';
import { CallTiming, defaultSettings } from '../../../src/node/index.ts';
import { Instruments } from '../../../src/node/runtime/instruments.ts';
import type { Runtime } from '../../../src/node/runtime/runtime.ts';
import type { NodeId } from '../../../src/raft/index.ts';

export function runtimeOf(world: World): Runtime {
  return {
    id: 'a' as NodeId,
    settings: defaultSettings,
    environment: new SimulatedProcess(world, 'a'),
    instruments: new Instruments(),
    clock: new CallTiming(),
    post: (completion) => completion(),
    schedule: () => {},
  };
}
