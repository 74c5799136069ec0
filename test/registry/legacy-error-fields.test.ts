/** The fields of errors: their bytes, and their derivation from the messages of older nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  awaitingMember,
  ByteReader,
  ByteWriter,
  fieldsOf,
  FieldWriter,
  readErrorFields,
  writeErrorFields,
} from '../../src/base/index.ts';
import { RELEASED } from './released-errors.ts';

test('[API-900] the messages of older nodes yield their fields', () => {
  for (const [code, message, fields] of RELEASED) {
    assert.deepEqual(fieldsOf({ code, message }), fields, message);
  }
});

test('[API-900] the message is not read when an error comes with fields, even with none', () => {
  for (const [code, message] of RELEASED) {
    assert.deepEqual(fieldsOf({ code, message, fields: {} }), {}, message);
  }
});

test('[API-901] a quoted name changes no field, though it is the text of another error', () => {
  const quoting = RELEASED.filter(([, message]) => /"[atu]"/.test(message));
  assert.ok(quoting.length >= 8);
  for (const [, text] of RELEASED) {
    for (const [code, message, fields] of quoting) {
      const shaped = message.replace(/"[atu]"/, () => `"${text}"`);
      assert.deepEqual(fieldsOf({ code, message: shaped }), fields, shaped);
    }
    // A machine's exception is the only text of users that ends a message.
    for (const code of ['invalid-command', 'invalid-argument']) {
      assert.deepEqual(fieldsOf({ code, message: `"machine" threw: ${text}` }), {}, text);
    }
    assert.deepEqual(fieldsOf({ code: 'denied', message: `user "${text}" may not: ask` }), {});
  }
});

test('[API-900] fields survive their encoding, and those of later releases are skipped', () => {
  const all = [...RELEASED.map(([, , fields]) => fields), awaitingMember({ retryAfterMs: 200 })];
  for (const fields of all) {
    const writer = new ByteWriter();
    writeErrorFields(writer, fields);
    assert.deepEqual(readErrorFields(new ByteReader(writer.finish())), fields);
  }
  const later = new FieldWriter().number(4, 3).text(6, 'a later reason').text(99, 'x').finish();
  const bytes = new ByteWriter().bytes(later).finish();
  assert.deepEqual(readErrorFields(new ByteReader(bytes)), { holder: 3 });
});
