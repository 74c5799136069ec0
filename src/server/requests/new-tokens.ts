import { HoldfastError, supports } from '../../base/index.ts';
import { type RegistryView } from '../../registry/index.ts';
import { readCommand } from './read-command.ts';

/**
 * Rejects a command by which a client that logged in with a token creates a longer-lived token.
 * From cluster level 4 on, `apply` shortens the new token's lifetime instead.
 */
export function checkNewToken(
  { level, loginExpiry, rights }: Pick<RegistryView, 'level' | 'loginExpiry' | 'rights'>,
  creator: number,
  bytes: Uint8Array,
): HoldfastError | undefined {
  if (supports(level, 'loginTerms') || rights.isOpen) return undefined;
  const end = loginExpiry.sorted.find(({ id }) => id === creator);
  const command = end && readCommand(bytes)?.command;
  if (end === undefined || command?.type !== 'putLogin') return undefined;
  const { method, endsAt } = command.login;
  if (method.type !== 'token' || (endsAt > 0 && endsAt <= end.time)) return undefined;
  const rule = 'a token cannot create another token that expires later';
  return new HoldfastError(
    'denied',
    `${rule}: give the new token an earlier expiry (\`--expires\`)`,
  );
}
