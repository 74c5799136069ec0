/** Offers and their responses as bytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MalformedBytesError } from '../../src/base/index.ts';
import type { Offer, OfferResponse } from '../../src/transport/index.ts';
import * as codec from '../../src/transport/offer-codec.ts';

const OFFER: Offer = {
  id: 'web-1',
  address: '[::1]:7400',
  clusterId: '',
  zone: 'a',
  uptimeMs: 1.5,
  readyMs: 0,
  state: 'late',
  isFilled: true,
  release: '0.4.0',
  newestLevel: 4,
  holdsLevel: false,
  machines: [['orders', 2]],
};
const MEMBER = { id: 'web-2', address: 'b:1', zone: '', role: 'voter', state: 'up' } as const;
const PLACEMENT = {
  members: [MEMBER],
  removedAt: 2 ** 52,
  waitsFor: '',
  lacks: '',
  wantedVoters: 3,
};
const RESPONSE: OfferResponse = {
  id: 'web-2',
  address: 'b:1',
  hasCluster: true,
  clusterId: 'c',
  known: [{ address: 'c:1', silentMs: 7 }],
  placement: PLACEMENT,
};

const bytesOf = (json: unknown): Uint8Array => Buffer.from(JSON.stringify(json));

function assertRejects(decode: (bytes: Uint8Array) => unknown, json: unknown, field: string): void {
  assert.throws(
    () => decode(bytesOf(json)),
    (error) => error instanceof MalformedBytesError && error.message.includes(`field '${field}`),
    JSON.stringify(json),
  );
}

test('offers and responses survive their encoding, and unknown fields are dropped', () => {
  assert.deepEqual(codec.decodeOffer(codec.encodeOfferMessage(OFFER)), OFFER);
  assert.deepEqual(codec.decodeOfferResponse(codec.encodeOfferMessage(RESPONSE)), RESPONSE);
  assert.deepEqual(codec.decodeOffer(bytesOf({ ...OFFER, later: 1 })), OFFER);
  assert.doesNotMatch(codec.decodeOffer(bytesOf({ ...OFFER, zone: 'a\nb' })).zone, /\n/);
});

test('a message that is cut off, or is no object, is malformed', () => {
  const cases = [
    [codec.decodeOffer, OFFER] as const,
    [codec.decodeOfferResponse, RESPONSE] as const,
  ];
  for (const [decode, message] of cases) {
    const bytes = codec.encodeOfferMessage(message);
    for (let length = 0; length < bytes.length; length++) {
      assert.throws(() => decode(bytes.subarray(0, length)), MalformedBytesError);
    }
    for (const json of [null, 1, 'offer', []]) assertRejects(decode, json, '');
  }
});

test('an offer with a missing or invalid field is malformed, and the field is named', () => {
  for (const field of Object.keys(OFFER).filter((one) => one !== 'readyMs')) {
    assertRejects(codec.decodeOffer, { ...OFFER, [field]: undefined }, field);
  }
  const invalid = {
    id: ['', '__proto__', 'a b', 'a'.repeat(65)],
    address: ['', 'host', 'host:port', 'host:70000'],
    zone: ['z'.repeat(256), 1],
    uptimeMs: [-1, '1', null],
    state: ['gone'],
    newestLevel: [0, 1.5],
    machines: [[['orders', 0]], [['orders']], {}],
  };
  for (const [field, values] of Object.entries(invalid)) {
    for (const value of values)
      assertRejects(codec.decodeOffer, { ...OFFER, [field]: value }, field);
  }
});

test('a response with an invalid address, index or role is malformed', () => {
  const decode = codec.decodeOfferResponse;
  assertRejects(decode, { ...RESPONSE, known: [{ address: 'c', silentMs: 0 }] }, 'known.0.address');
  const placed = (more: object): object => ({ ...RESPONSE, placement: { ...PLACEMENT, ...more } });
  assertRejects(decode, placed({ removedAt: -1 }), 'placement.removedAt');
  assertRejects(
    decode,
    placed({ members: [{ ...MEMBER, role: 'x' }] }),
    'placement.members.0.role',
  );
  // A later release may have more states.
  assert.deepEqual(decode(bytesOf(placed({ members: [{ ...MEMBER, state: 'x' }] }))), RESPONSE);
});
