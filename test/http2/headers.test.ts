/** Headers as bytes: RFC 7541. The hexadecimal blocks are those of its appendix C. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeHeaders, HeaderDecoder } from '../../src/gateways/http2/hpack/index.ts';

const MAX_LIST_BYTES = 4096;
const SITE = ':authority www.example.com';
const REQUESTS = [
  [':method GET', ':scheme http', ':path /', SITE],
  [':method GET', ':scheme http', ':path /', SITE, 'cache-control no-cache'],
  [':method GET', ':scheme https', ':path /index.html', SITE, 'custom-key custom-value'],
];
const PRIVATE = 'cache-control private';
const AT_21 = 'date Mon, 21 Oct 2013 20:13:21 GMT';
const LOCATION = 'location https://www.example.com';
const COOKIE = 'set-cookie foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1';
/** Beyond the first, each uses what is left in a table of 256 bytes. */
const RESPONSES = [
  [':status 302', PRIVATE, AT_21, LOCATION],
  [':status 307', PRIVATE, AT_21, LOCATION],
  [
    ':status 200',
    PRIVATE,
    AT_21.replace(':21 ', ':22 '),
    LOCATION,
    'content-encoding gzip',
    COOKIE,
  ],
];
/** Changes the table to 256 bytes. */
const SMALL_TABLE = '3fe101';

const SERIES: readonly (readonly [string, readonly string[], string])[] = [
  [
    'C.3',
    [
      '8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d',
      '8286 84be 5808 6e6f 2d63 6163 6865',
      '8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65',
    ],
    '',
  ],
  [
    'C.4',
    [
      '8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff',
      '8286 84be 5886 a8eb 1064 9cbf',
      '8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf',
    ],
    '',
  ],
  [
    'C.5',
    [
      `4803 3330 3258 0770 7269 7661 7465 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133
       2032 303a 3133 3a32 3120 474d 546e 1768 7474 7073 3a2f 2f77 7777 2e65 7861
       6d70 6c65 2e63 6f6d`,
      '4803 3330 37c1 c0bf',
      `88c1 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133 2032 303a 3133 3a32 3220 474d 54c0
       5a04 677a 6970 7738 666f 6f3d 4153 444a 4b48 514b 425a 584f 5157 454f 5049 5541 5851
       5745 4f49
       553b 206d 6178 2d61 6765 3d33 3630 303b 2076 6572 7369 6f6e 3d31`,
    ],
    SMALL_TABLE,
  ],
  [
    'C.6',
    [
      `4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6
       2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3`,
      '4883 640e ffc1 c0bf',
      `88c1 6196 d07a be94 1054 d444 a820 0595 040b 8166 e084 a62d 1bff c05a 839b d9ab 77ad 94e7
       821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36 72c1 ab27 0fb5 291f 9587 3160 65c0
       03ed 4ee5 b106 3d50 07`,
    ],
    SMALL_TABLE,
  ],
];

const ofHex = (text: string): Uint8Array => Buffer.from(text.replace(/\s/g, ''), 'hex');

function decoded(decoder: HeaderDecoder, bytes: Uint8Array): string[] | undefined {
  return decoder.decode(bytes)?.map(({ name, value }) => `${name} ${value}`);
}

test('[HTTP2-1] blocks of headers mean what the examples of RFC 7541 say', () => {
  for (const [chapter, blocks, before] of SERIES) {
    const decoder = new HeaderDecoder(MAX_LIST_BYTES);
    const expected = before === '' ? REQUESTS : RESPONSES;
    blocks.forEach((block, i) => {
      const bytes = ofHex(i === 0 ? before + block : block);
      assert.deepEqual(decoded(decoder, bytes), expected[i], `${chapter}.${i + 1}`);
    });
  }
});

test('[HTTP2-1] a wrong block of headers is an error of compression', () => {
  const wrong = {
    'number 0': '80',
    'a number that the table does not have': 'be',
    'a number that goes on for ever': 'ffffffffffffff',
    'a number without its end': 'ff',
    'a name without its value': '4001',
    'a string beyond the end': '000161ff',
    'a table that is too large': '3fe21f',
    'a change of the table behind a header': '8220',
    'padding of more than 7 bits': '000161821fff',
    'padding that is not all 1': '0001618118',
    'the end of a string within it': '00016184ffffffff',
  };
  for (const [what, block] of Object.entries(wrong)) {
    const decoder = new HeaderDecoder(MAX_LIST_BYTES);
    assert.throws(() => decoder.decode(ofHex(block)), { code: 9 }, what);
  }
});

test('[HTTP2-1] headers beyond the limit are left out, and the next ones can be read', () => {
  const decoder = new HeaderDecoder(200);
  // The same header of 37 bytes again and again costs one byte each time.
  const small = ofHex('40 02 6162 03 636465');
  assert.deepEqual(decoded(decoder, small), ['ab cde']);
  assert.equal(decoded(decoder, new Uint8Array(60_000).fill(0xbe)), undefined);
  assert.deepEqual(decoded(decoder, ofHex('bebe')), ['ab cde', 'ab cde']);
});

test('[HTTP2-1] what is encoded is decoded to the same, whatever the table holds', () => {
  const decoder = new HeaderDecoder(MAX_LIST_BYTES);
  for (const length of [0, 1, 126, 127, 128, 254, 255, 300]) {
    const value = 'v'.repeat(length);
    const block = encodeHeaders({ ':status': '200', name: value, ':status2': '404' });
    assert.deepEqual(decoded(decoder, block), [':status 200', `name ${value}`, ':status2 404']);
  }
});
