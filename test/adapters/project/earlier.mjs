/** A replica of the release whose entry is the argument. */
process.on('disconnect', () => process.exit(1));
const { Holdfast } = await import(process.argv[2]);
await Holdfast.service('shop').start();
process.send('ready');
