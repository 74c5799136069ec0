/** For `import()`, which would load the whole node with `protocol/index.ts`. */
export {
  loadTls,
  pemText,
  secretFromVariables,
  secretInFile,
  secretTls,
} from '../../protocol/index.ts';
