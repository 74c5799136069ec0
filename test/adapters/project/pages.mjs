/** Serves the manual's routes for logins until its parent ends. */
import { app, node } from './app.mjs';
import { routes } from './routes.mjs';

app.set('trust proxy', 'loopback').use(routes);
process.on('disconnect', () => process.exit(1));
await node.start();
const server = app.listen(0, '127.0.0.1', () => process.send(server.address().port));
