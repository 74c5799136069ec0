/** `npm run docs`: installs the generator if necessary, builds the site, and serves it. */
import { execSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { publishMarkdown } from './llms.mjs';
import { stagePages } from './pages.mjs';
import { BASE, OUTPUT, SITE } from './paths.mjs';

const USAGE = 'usage: npm run docs [-- --port NUMBER | --build]';

function fail(message) {
  console.error(message);
  process.exit(2);
}

function readOptions() {
  const options = { build: { type: 'boolean' }, port: { type: 'string', default: '4173' } };
  try {
    const { build, port } = parseArgs({ options }).values;
    if (!/^\d+$/.test(port) || Number(port) > 65_535) throw new Error('a port is 0 to 65535');
    return { isBuildOnly: build, port: Number(port) };
  } catch (error) {
    return fail(`${error.message}\n${USAGE}`);
  }
}

function install() {
  const wanted = join(SITE, 'package-lock.json');
  const installed = join(SITE, 'node_modules', '.installed-lock.json');
  if (existsSync(installed) && readFileSync(installed).equals(readFileSync(wanted))) return;
  console.log("Installing the site's generator.");
  execSync('npm ci --ignore-scripts --no-audit --no-fund', { cwd: SITE, stdio: 'inherit' });
  copyFileSync(wanted, installed);
}

/** VitePress's own preview server listens on every interface. */
async function serve(port) {
  const { default: sirv } = await import('sirv');
  const files = sirv(OUTPUT, { dev: true });
  const missing = readFileSync(join(OUTPUT, '404.html'));
  const server = createServer((request, response) => {
    const notFound = () => response.writeHead(404, { 'content-type': 'text/html' }).end(missing);
    if (!request.url.startsWith(BASE)) return notFound();
    request.url = request.url.slice(BASE.length - 1);
    return files(request, response, notFound);
  });
  server.on('error', (error) => fail(`${error.message}\n${USAGE}`));
  server.listen(port, '127.0.0.1', () => {
    console.log(`The manual is at http://127.0.0.1:${server.address().port}${BASE} until Ctrl-C.`);
  });
}

const { isBuildOnly, port } = readOptions();
install();
stagePages();
const { build } = await import('vitepress');
await build(SITE);
publishMarkdown();
if (isBuildOnly) console.log(`The site is in ${OUTPUT}`);
else await serve(port);
