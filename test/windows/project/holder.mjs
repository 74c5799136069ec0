/** A command that has a child. Both write their pids, and end by themselves after five minutes. */
import { spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';

const [, program, name, role = 'parent'] = process.argv;
writeFileSync(`${name}.${role}`, String(process.pid));
if (role === 'parent') {
  // On Windows, Node.js itself ends a child that is not detached.
  const detached = process.platform === 'win32';
  spawn(process.execPath, [program, name, 'child'], { detached, stdio: 'ignore' });
  setInterval(() => existsSync(`${name}.end`) && process.exit(7), 100);
}
setTimeout(() => process.exit(), 300_000);
