/** Runs `publint --strict`, without one false report. */
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';

/** publint takes a separate file for `require` to be CommonJS. Ours is an ES module. */
const isFalse = ({ code, args }) =>
  code === 'EXPORTS_TYPES_INVALID_FORMAT' && args.condition === 'require';

const { messages, pkg } = await publint({ strict: true });
for (const message of messages.filter((one) => !isFalse(one))) {
  console.log(`${message.type}: ${formatMessage(message, pkg)}`);
  if (message.type === 'error') process.exitCode = 1;
}
