/** Keeps a service from running in plain text while its variables ask for TLS. */
import { HoldfastError } from '../../base/index.ts';
import type { Variables } from '../../settings/variable-names.ts';

const MEMBERS: Readonly<Record<string, string>> = {
  HOLDFAST_TLS_CA: 'ca',
  HOLDFAST_TLS_CERT: 'cert',
  HOLDFAST_TLS_KEY: 'key',
  HOLDFAST_TLS_SERVER_NAME: 'serverName',
};

/**
 * Commands read these variables, so they may be set beside an option that has the same members.
 * @throws HoldfastError `invalid-argument` for one that the option `tls` does not replace
 */
export function checkTlsVariables(tls: object | undefined, variables: Variables): void {
  const unused = Object.entries(MEMBERS).filter(
    ([variable, member]) => variables[variable]?.trim() && Object(tls)[member] === undefined,
  );
  if (unused.length === 0) return;
  const names = unused.map(([variable]) => variable).join(', ');
  const members = unused.map(([variable, member]) => {
    const value = `process.env.${variable}`;
    return `${member}: ${member === 'serverName' ? value : `readFileSync(${value}, 'utf8')`}`;
  });
  const remedy = `give Holdfast.service the option tls: { ${members.join(', ')} }`;
  const text = `a service does not read ${names}: ${remedy}, or unset what it should not use`;
  throw new HoldfastError('invalid-argument', text);
}
