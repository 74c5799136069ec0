/** One replica of a service under load: `node replica.mjs JSON`, with a channel to its parent. */
import { FileLogStore, Holdfast } from 'holdfast';
import { callSteadily, shared, tally } from './common.mjs';

const REPORT_MS = 100;
const { discover, listen, zone, path } = JSON.parse(process.argv[2]);
const send = (message) => process.connected && process.send(message);
process.once('disconnect', () => process.exit());

const node = await Holdfast.start({
  discover,
  listen,
  zone,
  store: new FileLogStore({ path }),
  machines: { tally },
  tls: { ...shared, clientCertificates: 'optional' },
  log: (level, line) => send({ log: `${level} ${line}` }),
});

function reportStatus() {
  const { role, appliedIndex, replica } = node.status();
  send({ status: { isLeader: role === 'leader', role: replica.role, appliedIndex } });
}
reportStatus();
setInterval(reportStatus, REPORT_MS);

const stopping = new AbortController();
const calling = callSteadily(node, node.id, stopping.signal, (call) => send({ call }));
async function stop() {
  stopping.abort();
  await calling;
  await node.stop();
  process.disconnect();
}
process.once('SIGTERM', () => void stop());
void node.stopped.then((why) => why && send({ call: { caller: node.id, fault: why.message } }));
