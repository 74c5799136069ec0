/**
 * What `import 'holdfast'` gives to the file of `--machines`. The packaged command is a bundle, and
 * this is one of its entries, so that the file gets the classes that the command's node uses.
 */
export * from '../index.ts';
