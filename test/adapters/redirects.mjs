/** Lets Chromium log in and out through a proxy, which sends each request to the next server. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { startBrowser } from '../../dist/test/browser/chromium.js';
import { addressOf } from './replicas.mjs';

/** The form to submit, and the title of the page that it must lead to. */
const STEPS = [
  ['wrong', 'nobody, Wrong password'],
  ['reload', 'nobody, no message'],
  ['login', 'ada, no message'],
  ['logout', 'nobody, no message'],
];

function proxyTo(ports) {
  let turn = 0;
  return createServer((incoming, outgoing) => {
    const port = ports[++turn % ports.length];
    const headers = { ...incoming.headers, 'x-forwarded-for': addressOf(turn) };
    const options = { host: '127.0.0.1', port, path: incoming.url, method: incoming.method };
    const forwarded = request({ ...options, headers }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode, response.headers));
    });
    incoming.pipe(forwarded).on('error', () => outgoing.destroy());
  });
}

export async function wrongPages(ports, rounds) {
  const browser = await startBrowser();
  const proxy = proxyTo(ports).listen(0, '127.0.0.1');
  try {
    await once(proxy, 'listening');
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${proxy.address().port}/`);
    const wrong = [];
    for (let round = 0; round < rounds; round++) {
      for (const [form, expected] of STEPS) {
        const submit = `setTimeout(() => document.forms.${form}.submit())`;
        await Promise.all([page.waitForEvent('load'), page.evaluate(submit)]);
        const title = await page.title();
        if (title !== expected) wrong.push(`${form} ${round}: ${title}`);
      }
    }
    return wrong;
  } finally {
    await browser.close();
    proxy.close();
  }
}
