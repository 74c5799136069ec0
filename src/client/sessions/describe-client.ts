import type { ClientInfo } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { programNamed } from '../time/environment.ts';

/** Describes this client to operators; undefined when its environment does not name a program. */
export function describeClient(calls: RegistryCalls): ClientInfo | undefined {
  const program = programNamed(calls.settings.name, calls.environment);
  if (program === undefined) return undefined;
  const address = calls.link.localAddress;
  return address === undefined ? program : { ...program, address };
}
