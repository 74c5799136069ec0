/** Replaces an error's stack, which a dead letter would store with the paths of this machine. */
export function withoutPaths(error) {
  return Object.assign(error, { stack: `${error.message}\n    at send (mails.js:1:1)` });
}
