/**
 * Makes the library load modules of Node.js at their first use. An `import` loads the module at
 * once, and also reads all its lazy exports: `node:http` then loads a WebSocket client, `node:tls`
 * the root certificates, and `node:crypto` Web Crypto.
 */
const LAZY =
  /^node:(child_process|cluster|crypto|dgram|dns|fs|http|tls|util$|v8|worker_threads|zlib)/;
const PREFIX = '\0lazy/';

/** The first read puts the module in place of the proxy, so later reads cost nothing extra. */
const LOADER = `export function lazyBuiltin(name) {
  const get = (_, key) => Object.setPrototypeOf(exported, process.getBuiltinModule(name))[key];
  const exported = Object.create(new Proxy({}, { get }));
  return exported;
}`;

/** Returns a plugin that turns an imported `connect` of `node:tls` into `node_tls.connect`. */
export function lazyBuiltins(appliesTo) {
  return {
    name: 'lazy-builtins',
    resolveId(id, importer) {
      if (id === PREFIX) return id;
      return LAZY.test(id) && appliesTo(importer) ? PREFIX + id : null;
    },
    load(id) {
      if (!id.startsWith(PREFIX)) return null;
      if (id === PREFIX) return LOADER;
      const name = id.slice(PREFIX.length);
      const variable = name.replace(/\W/g, '_');
      const code = `import { lazyBuiltin } from ${JSON.stringify(PREFIX)};
export const ${variable} = lazyBuiltin('${name}');
export default ${variable};`;
      return { code, syntheticNamedExports: variable };
    },
  };
}
