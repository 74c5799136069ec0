/** A service with a secret prints any warning about TLS. */
import { Holdfast } from 'holdfast';

const node = Holdfast.service('shop', {
  discover: 'local',
  secret: 'a secret of the tests with 32 characters or more',
  log: (level, line) => level === 'warn' && line.includes('tls.') && console.log(line),
});
await node.registry.put('greeting', 'hello', { timeout: '1m' });
await node.stop();
console.log('ok');
