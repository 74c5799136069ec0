/** A replica that the variables configure. It reports its start, and responds with its status. */
import { Holdfast } from 'holdfast';

const service = Holdfast.service('shop');
process.on('message', () => process.send(service.status().node));
await service.start();
console.error('the service is ready');
