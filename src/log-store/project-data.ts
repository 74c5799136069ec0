/** Where services keep their data by default. The command line looks there too. */
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

const FOLDER = '.holdfast';
/** A folder with one of these is a project of its own, even below a workspace. */
const OF_PROJECT = ['.git', 'package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock'];

/**
 * Returns the folder `.holdfast` of the app's workspace, unless the app has its own. The app is the
 * nearest package above the working directory, or else above the program, which cron may run from
 * anywhere. Without either, the folder is in the working directory.
 */
export function projectData(program?: string): string {
  const cwd = process.cwd();
  const app = packageAbove(cwd) ?? packageAbove(resolve(program ?? cwd));
  if (app === undefined) return join(cwd, FOLDER);
  const workspace = existsSync(join(app, FOLDER)) ? undefined : workspaceOf(app);
  return join(workspace ?? app, FOLDER);
}

function packageAbove(path: string): string | undefined {
  // The standalone server of Next.js works in a folder that each build deletes.
  let root = path.replace(/([\\/])(\.next[\\/]standalone|node_modules)\b.*/, '$1');
  for (; !existsSync(join(root, 'package.json')); root = dirname(root)) {
    if (root === dirname(root)) return undefined;
  }
  return root;
}

function workspaceOf(folder: string): string | undefined {
  if (isWritableWorkspace(folder)) return folder;
  const isProject = OF_PROJECT.some((name) => existsSync(join(folder, name)));
  return isProject || folder === dirname(folder) ? undefined : workspaceOf(dirname(folder));
}

/** The user of an image may own only the folder of its app. */
function isWritableWorkspace(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    if (existsSync(join(folder, 'pnpm-workspace.yaml'))) return true;
    return 'workspaces' in JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8').trim());
  } catch {
    return false;
  }
}
