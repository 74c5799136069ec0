/**
 * The module that `import 'holdfast'` resolves to in a `--machines` file. The packaged command is a
 * bundle with this module as an entry point, so the file gets the same classes as the running node.
 */
export * from '../../index.ts';
