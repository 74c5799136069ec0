import { RegistryCalls } from '../../../src/client/calls/registry-calls.ts';
import type { Link } from '../../../src/client/link/link.ts';
import { SessionChoice } from '../../../src/client/sessions/session-choice.ts';
import type { ClientEnvironment } from '../../../src/client/time/environment.ts';
import { registrySettings } from '../../../src/client/values/settings.ts';

/** Makes the `RegistryCalls` of a client over any link. */
export function callsOver(link: Link, environment: ClientEnvironment): RegistryCalls {
  return new RegistryCalls(link, environment, registrySettings({}), (calls) => {
    return new SessionChoice(calls, () => Promise.reject(new Error('no locks here')));
  });
}
