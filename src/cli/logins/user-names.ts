/** Checks the names of users and roles as shells and scripts pass them. */
import { decodingFault } from '../../base/index.ts';
import { usageError } from '../exit.ts';

/**
 * Rejects a user name with a colon, which may be `NAME:PASSWORD` in the style of `etcdctl`. Skip
 * this check if another option says where the password comes from.
 * @param options the options that make the colon a part of the name, for the message
 * @throws ExitError whose message omits the password
 */
export function checkNoPassword(user: string, options: string): void {
  const colon = user.indexOf(':');
  if (colon === -1) return;
  const remedy = `give the name '${user.slice(0, colon)}' alone, and the password at the prompt`;
  const other = `If the colon is part of the name, add ${options}`;
  throw usageError(`a password cannot be passed as an argument: ${remedy} or in a file. ${other}`);
}

/**
 * Validates the name of a new user or role.
 * @throws ExitError for a name that cannot be typed, such as one with the CR of a CRLF file
 */
export function checkNewName(what: 'user' | 'role', name: string): void {
  const isPadded = /^\s|\s$|\p{Cc}/u.test(name);
  const fault = decodingFault(name) ?? (isPadded && 'has a control character or a space around it');
  if (fault === false) return;
  const remedy = 'check the encoding and the line ends of the file or terminal that it comes from';
  throw usageError(`the name of the ${what} ${JSON.stringify(name)} ${fault}: ${remedy}`);
}
