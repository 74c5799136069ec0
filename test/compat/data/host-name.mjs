/** Replaces the name of this host, which ids, sessions and locks would bring into stored data. */
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

os.hostname = () => 'recorder';
syncBuiltinESMExports();
