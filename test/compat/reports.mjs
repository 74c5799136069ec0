/** What a node reports to clients, which is more than its own `status()`. */
import { statusOf } from 'holdfast';

/** The node's access has to be open. */
export async function reportOf({ address }, clusterName) {
  const [{ status }] = await statusOf({ endpoints: [address], clusterName });
  return status;
}

/** The report about the node's first state machine. */
export const machineReportOf = async (node, clusterName) =>
  (await reportOf(node, clusterName)).machines[0];
