/** The entries of the library in `dist/bundle`, each with its compiled module in `dist`. */
export const PACKAGE_ENTRIES: Readonly<Record<string, string>> = {
  index: 'src/index.js',
  preloaded: 'src/preloaded.js',
  client: 'src/client/index.js',
  conformance: 'src/log-store/conformance/index.js',
  'jepsen-lite': 'jepsen-lite/index.js',
  sqlite: 'adapters/sqlite/index.js',
  level: 'adapters/level/index.js',
  s3: 'adapters/s3/index.js',
  'express-session': 'adapters/express/session.js',
  'express-rate-limit': 'adapters/express/rate-limit.js',
};
