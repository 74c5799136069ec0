/** `npm run lint:changed`: checks the format of the files that differ from the last commit. */
import { execFileSync, spawnSync } from 'node:child_process';

const listed = (...args) => execFileSync('git', [...args, '-z'], { encoding: 'utf8' }).split('\0');
const files = [
  ...listed('diff', '--name-only', '--diff-filter=d', 'HEAD'),
  ...listed('ls-files', '--others', '--exclude-standard'),
].filter((file) => file !== '');
if (files.length > 0) {
  const check = ['node_modules/prettier/bin/prettier.cjs', '--check', '--log-level', 'warn'];
  const args = [...check, '--ignore-unknown', ...files];
  process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
}
