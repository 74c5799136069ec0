/** The listings that claim exclusion or atomicity, each as the body of a request handler. */
import { BODY } from './readme.ts';

export const REQUESTS = 20;

/** Its code sees the names that `SERVER` in `concurrent.test.ts` declares. */
export interface Case {
  /** The end of the page's path, and a part of the listing. */
  readonly listing: readonly [page: string, part: string];
  readonly before?: string;
  readonly handler: (listing: string) => string;
  /** An expression for what the requests have left. */
  readonly result: string;
  readonly expected: unknown;
}

const COMMENT = /^ +\/\/ .*/m;
const asIs = (text: string): string => text;
const andThen = (code: string) => (text: string) => text + code;
const workAt = (place: RegExp) => (text: string) => text.replace(place, 'await work();');
const functionIn = (text: string): string => /^async function [^]*?^}/m.exec(text)![0];

/** All requests have called `work`, one at a time. */
const ALONE = { result: '[await number("works"), await most()]', expected: [REQUESTS, 1] };
const ONCE = { result: 'await number("works")', expected: 1 };
const BALANCES = '[await number("accounts/ada"), await number("accounts/bob")]';
const DEPOSIT = "await registry.put('accounts/ada', '100');";

export const CASES: readonly Case[] = [
  {
    listing: ['README', 'registry.lock('],
    handler: () => BODY.replace('const count', 'await work(); $&'),
    result: '[await number("runs"), await most()]',
    // Every fifth `work` throws.
    expected: [16, 1],
  },
  {
    listing: ['how-to/locks', 'function pay'],
    handler: andThen(`
      const orders = { isPaid: () => number('paid'), markPaid: () => registry.put('paid', '1') };
      const charge = work;
      await pay(7);`),
    ...ONCE,
  },
  { listing: ['how-to/locks', '.acquire('], handler: workAt(/console\.log.*/), ...ALONE },
  {
    listing: ['how-to/locks', "lock('visits'"],
    handler: workAt(/await registry\.put.*/),
    ...ALONE,
  },
  {
    listing: ['how-to/locks', 'tokens'],
    handler: (text) => workAt(COMMENT)(text).replace("3']", '$&[id < 10 ? "slice" : "reverse"]()'),
    ...ALONE,
  },
  { listing: ['how-to/locks', 'still held'], handler: workAt(COMMENT), ...ALONE },
  {
    listing: ['how-to/locks', 'config/rate'],
    handler: (text) => text.replace('{ session });', '$& await work();'),
    ...ALONE,
  },
  { listing: ['sessions', 'disks/8'], handler: workAt(/session\.signal.*/), ...ALONE },
  {
    listing: ['first-lock', 'writeReport'],
    handler: (text) => `${workAt(/await setTimeout.*/)(functionIn(text))} await writeReport();`,
    ...ALONE,
  },
  {
    listing: ['tutorials/replicas', 'withLock'],
    handler: (text) => `const [order, charge] = [7, work]; ${text}`,
    ...ALONE,
  },
  {
    listing: ['three-nodes', 'withLock'],
    handler: (text) => workAt(/await setTimeout.*/)(/try {([^]*)} catch/.exec(text)![1]!),
    ...ALONE,
  },
  {
    listing: ['testing', 'withLock'],
    handler: (text) => `${text.slice(text.indexOf('const pay'))} await pay({ id: 7 }, work);`,
    ...ALONE,
  },
  {
    listing: ['semaphores', 'permits'],
    handler: workAt(COMMENT),
    result: '[await number("works"), (await most()) <= 2]',
    expected: [REQUESTS, true],
  },
  {
    listing: ['semaphores', 'shared'],
    handler: (text) =>
      workAt(COMMENT)(text.replace(COMMENT, 'assert.equal(await number("inside"), 0);')),
    ...ALONE,
  },
  {
    listing: ['transactions', '.update('],
    handler: asIs,
    result: '(await registry.get("notes/7")).text()',
    expected: 'one more line\n'.repeat(REQUESTS),
  },
  {
    listing: ['transactions', 'compareAndSwap'],
    handler: andThen(`
      if (swap.swapped) assert.equal(await registry.increment('from/' + before?.modRevision), 1);
      await registry.put('drawn/' + ticket, '');`),
    result:
      '[await registry.count({ prefix: "drawn/" }), (await registry.get("owners/3")).version]',
    expected: [REQUESTS, 1],
  },
  {
    listing: ['transactions', 'transfers/7'],
    before: DEPOSIT,
    handler: (text) => text.replace(DEPOSIT, ''),
    result: BALANCES,
    expected: [60, 40],
  },
  {
    listing: ['transactions', 'function transfer'],
    before: DEPOSIT,
    handler: andThen('await transfer("accounts/ada", "accounts/bob", 7);'),
    result: BALANCES,
    expected: [2, 98],
  },
  {
    listing: ['errors', 'function transfer'],
    before: DEPOSIT,
    handler: (text) => `${functionIn(text)} await transfer(7);`,
    result: BALANCES,
    expected: [60, 40],
  },
  {
    listing: ['typed-values', '.update('],
    before: 'await registry.put("orders/7", { item: "rope", count: 0 });',
    handler: (text) => text.replace(/await orders\.put.*/, ''),
    result: '(await registry.get("orders/7")).json().count',
    expected: REQUESTS,
  },
  {
    listing: ['keys', '.increment('],
    handler: asIs,
    result: 'await number("tries/ada")',
    expected: REQUESTS,
  },
  {
    listing: ['logins-and-rate-limits', 'function redeem'],
    before: 'await registry.put("codes/ada", "123456");',
    handler: andThen('if (await redeem("ada", "123456")) await work();'),
    ...ONCE,
  },
  {
    listing: ['how-to/jobs', '.txn('],
    handler: (text) => `const [mails, to] = [node.jobs.queue('mails'), 'ada']; ${text}`,
    result: '[(await node.jobs.list()).length, (await registry.get("users/7")).version]',
    // The job with a key is added once.
    expected: [2 * REQUESTS + 1, REQUESTS],
  },
  {
    listing: ['state-machines', 'box office'],
    handler: (text) => `const client = node; ${text} await work();`,
    result: '[await node.machine(seats).query(), await most()]',
    expected: [REQUESTS, 1],
  },
];
