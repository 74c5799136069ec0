/**
 * Feature flags in a named map: typed by a zod schema, set by one process and read by another from
 * its own memory. Here the two share a process; each would be one of yours.
 *
 *     npm run example maps
 */
import { Holdfast, HoldfastError, MemoryLogStore } from 'holdfast';
import { connect } from 'holdfast/client';
import { z } from 'zod';

const listen = `127.0.0.1:${process.env['PORT'] ?? '7451'}`;
await using node = await Holdfast.start({ id: 'a', listen, store: new MemoryLogStore() });
await using client = await connect({ endpoints: [listen] });

const schema = z.object({
  enabled: z.boolean(),
  // The share of users who get the feature. An entry without it counts as 1: everyone.
  share: z.number().min(0).max(1).default(1),
});

// A service opens the map. From then on its memory holds every flag, decoded and up to date.
const flags = await client.registry.map('flags', { schema });

// This reads memory only, without a promise or the network, so it is fast enough for a hot loop.
const isOn = (name: string): boolean => flags.get(name)?.enabled ?? false;
console.log(`before anyone set it: ${isOn('new-checkout')}`);

// Another process sets a flag. Subscribers get the existing entries first, then every change.
await using changes = flags.subscribe({ initial: true });
const operators = await node.registry.map('flags', { schema });
await operators.put('new-checkout', { enabled: true });
for await (const event of changes) {
  if (event.type !== 'put') continue;
  const { enabled, share } = event.value; // typed: boolean and number
  console.log(`notified of ${event.key}: enabled ${enabled}, for ${share * 100} % of users`);
  break;
}
console.log(`after: ${isOn('new-checkout')}, here too`);

// The client checks values against the schema before it sends them, and the error lists the issues.
try {
  await operators.put('new-checkout', { enabled: true, share: 250 });
} catch (error) {
  if (!(error instanceof HoldfastError)) throw error;
  console.log(`rejected with ${error.code}: ${error.issues?.map(({ message }) => message).join()}`);
}

// Another program stored a value that does not match the schema. Reads leave it out; `invalid()`
// lists it.
await node.registry.rawMap('flags').put('broken', '{"enabled":"perhaps"}');
await operators.put('old-checkout', { enabled: false });
console.log(`served: ${(await flags.fetchAll()).map(({ key }) => key).join(', ')}`);

await operators.drop();
