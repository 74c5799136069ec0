/** Connects a client in the way that its plan describes. */
import type { Plan, PlanCall } from '../plan.ts';
import { CommandClient } from './commands.ts';
import { argumentsOf, missingCall, type ClientLocation, type Connection } from './connection.ts';
import { JsonLinesClient } from './json-lines.ts';

export async function connectClient(plan: Plan, location: ClientLocation): Promise<Connection> {
  const { client } = plan;
  if (typeof client === 'string') return new JsonLinesClient(client, location);
  if (typeof client === 'object') return new CommandClient(client, location);
  const calls = await client(location.target);
  return {
    call: async (call) => {
      const { f } = call;
      const made = Object.hasOwn(calls, f) ? calls[f] : undefined;
      if (typeof made === 'function') return await made(argumentsOf(call) as PlanCall);
      throw missingCall(f, Object.keys(calls));
    },
    close: () => calls.close?.(),
  };
}
