/**
 * Decides which modules share a file. Rollup would make one for each combination of importers,
 * and with the commands' many `import()`s a program would load over a hundred.
 */

function reachedFrom(ids, getModuleInfo) {
  const reached = new Set(ids);
  for (const id of reached) for (const next of getModuleInfo(id).importedIds) reached.add(next);
  return reached;
}

/**
 * Returns Rollup's `manualChunks`. Modules share a file if the same uses import them statically, so
 * no use loads a module that it does not import, and files never import each other in a cycle.
 * Rollup places the modules that no use imports.
 *
 * @param uses for each name, the modules with which that use of the package begins
 */
export function chunksFor(uses) {
  let reached;
  return (id, { getModuleInfo }) => {
    reached ??= Object.entries(uses).map(([use, ids]) => [use, reachedFrom(ids, getModuleInfo)]);
    const users = reached.flatMap(([use, ids]) => (ids.has(id) ? use : []));
    if (users.length === 0 || getModuleInfo(id).isEntry) return undefined;
    // Rollup loads modules in no fixed order, so the name must follow from the uses alone.
    const bits = reached.reduce((sum, [, ids]) => 2 * sum + Number(ids.has(id)), 0);
    return `${users[0]}-${bits}`;
  };
}
