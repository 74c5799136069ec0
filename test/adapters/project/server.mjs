/** Adds routes to the manual's `app.mjs`, and serves it until its parent ends. */
import { text } from 'node:stream/consumers';
import { app, node } from './app.mjs';

const route = (path, handle) =>
  app.post(path, (request, response, next) => {
    handle(request, response).then((result) => response.end(JSON.stringify(result ?? null)), next);
  });
const call = (session, method) =>
  new Promise((resolve, reject) => session[method]((error) => (error ? reject(error) : resolve())));

app.set('trust proxy', 'loopback');
route('/login/try', async () => undefined);
route('/login/visit', async ({ session, query }) => {
  session.returnTo = 'x'.repeat(Number(query.bytes));
  await call(session, 'save');
});
route('/login', async (request) => {
  await call(request.session, 'regenerate');
  request.session.user = 'ada';
  if (request.query.maxAge) request.session.cookie.maxAge = Number(request.query.maxAge);
});
route('/user', async ({ session }) => session.user);
route('/logout', ({ session }) => call(session, 'destroy'));
// Keeps its session from the response's headers until the end of the request's body.
route('/slow', async (request, response) => {
  response.flushHeaders();
  if ((await text(request)) === 'change') request.session.cart = ['rope'];
  return request.session.user;
});
route('/job', () => node.jobs.queue('mails').add('hello'));
route('/status', async () => node.status().node);
route('/count', ({ query }) => node.registry.count({ prefix: query.prefix }));
app.use((error, _request, response, _next) => response.status(503).json(error.code ?? error.stack));

process.on('disconnect', () => process.exit(1));
await node.start();
const server = app.listen(0, '127.0.0.1', () => process.send(server.address().port));
server.keepAliveTimeout = 0;
node.onShutdown(() => server.close());
