/** What a node reports to clients, which is more than its own `status()`. */
import { statusOf } from 'holdfast';
import { until } from './checks.mjs';

/** The node's access has to be open. */
export function reportOf({ address }, clusterName) {
  const options = { endpoints: [address], clusterName };
  return until('a status', async () => (await statusOf(options))[0].status);
}

/** The report about the node's first state machine. */
export const machineReportOf = async (node, clusterName) =>
  (await reportOf(node, clusterName)).machines[0];
