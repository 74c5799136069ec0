/** Proofs of passwords and tokens. The fixed values were made with Python's hashlib and hmac. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isNodesProof,
  isProof,
  keysOf,
  keysOfPassword,
  newPasswordHash,
  prove,
  proveNode,
  checkHash,
  unknownUserHash,
  verifierOf,
  type ProofTerms,
} from '../../src/wire/index.ts';

const hex = (text: string): Uint8Array => Buffer.from(text, 'hex');
const HASH = { salt: Uint8Array.from({ length: 16 }, (_, at) => at), log2N: 15, blockSize: 8 };
const TERMS: ProofTerms = {
  clusterId: 'c1',
  name: 'ops',
  clientNonce: new Uint8Array(16).fill(1),
  nodeNonce: new Uint8Array(16).fill(2),
};
const STORED = hex('d3a132c1edac4f89d7a96d896983949eabff01ed82af7da124efae7bb88c4867');
const SERVER = hex('43c6ae9888c73f6a319a0fbecb005ce9d18d2415ebec5cd24d1252147b3287d5');
const PROOF = hex('4647e8db6bc89a0d3dd8ef9f4be11054eb9e9c81179b68b91521d30990590975');
const NODES_PROOF = hex('94470e1e04395a9fa2f5d618dfeef8e49707c4d58bbcc7865255101ee2322075');

test('[SRV-71] a password gives these keys and proofs, however it is written', async () => {
  for (const password of ['correct horse \u00e9', 'correct horse e\u0301']) {
    const keys = await keysOfPassword(password, { ...HASH, parallelism: 1 });
    const verifier = verifierOf(keys);
    assert.deepEqual(Buffer.from(verifier.stored), STORED);
    assert.deepEqual(Buffer.from(verifier.server), SERVER);
    assert.deepEqual(Buffer.from(prove(keys, TERMS)), PROOF);
  }
  const verifier = { stored: STORED, server: SERVER };
  assert.deepEqual(Buffer.from(proveNode(verifier, TERMS)), NODES_PROOF);
  assert.ok(isProof(PROOF, verifier, TERMS));
  assert.ok(isNodesProof(NODES_PROOF, { server: SERVER }, TERMS));
});

test('[SRV-71] a long password is normalized, unless that would hold up the node', async () => {
  const cheap = { ...HASH, log2N: 1, parallelism: 1 };
  const keys = (password: string) => keysOfPassword(password, cheap);
  const run = '\u0301\u0323'.repeat(512);
  for (const password of ['e\u0301'.repeat(100_000), run, `${'x'.repeat(2000)}${run}`]) {
    assert.deepEqual(await keys(password), await keys(password.normalize('NFC')));
  }
  for (const password of [`e${run}\u0323`, `e${run}e${run}`]) {
    assert.notDeepEqual(await keys(password), await keys(password.normalize('NFC')));
  }
});

test('[SRV-71] a proof is good for one cluster, name and pair of nonces', () => {
  const keys = keysOf(new Uint8Array(32).fill(7));
  const verifier = verifierOf(keys);
  const proof = prove(keys, TERMS);
  const nodes = proveNode(verifier, TERMS);
  assert.ok(isProof(proof, verifier, TERMS));
  const others: readonly Partial<ProofTerms>[] = [
    { clusterId: 'c2' },
    { name: 'op' },
    // The same bytes, divided in another way.
    { clusterId: 'c1o', name: 'ps' },
    { clientNonce: TERMS.nodeNonce },
    { nodeNonce: TERMS.clientNonce },
  ];
  for (const other of others) {
    assert.ok(!isProof(proof, verifier, { ...TERMS, ...other }), JSON.stringify(other));
    assert.ok(!isNodesProof(nodes, keys, { ...TERMS, ...other }), JSON.stringify(other));
  }
  assert.ok(!isProof(nodes, verifier, TERMS));
  assert.ok(!isProof(proof.subarray(1), verifier, TERMS));
  assert.ok(!isNodesProof(new Uint8Array(0), keys, TERMS));
  // What the node keeps is not enough to log in.
  const stolen = { client: verifier.stored, server: verifier.server };
  assert.ok(!isProof(prove(stolen, TERMS), verifier, TERMS));
});

test('[SRV-72] a user who does not exist has a stable salt, like any other user', () => {
  const secret = new Uint8Array(16).fill(9);
  const made = unknownUserHash(secret, 'nobody');
  assert.deepEqual(unknownUserHash(secret, 'nobody'), made);
  assert.notDeepEqual(unknownUserHash(secret, 'somebody').salt, made.salt);
  assert.notDeepEqual(unknownUserHash(new Uint8Array(16), 'nobody').salt, made.salt);
  const real = newPasswordHash();
  assert.equal(made.salt.length, real.salt.length);
  assert.deepEqual({ ...made, salt: real.salt }, real);
  assert.notDeepEqual(newPasswordHash().salt, real.salt);
});

test('[API-525] a client declines to hash its password cheaply, or with much memory', () => {
  const hash = newPasswordHash();
  assert.equal(checkHash(hash), undefined);
  assert.match(checkHash({ ...hash, log2N: 14 }) ?? '', /too weak/);
  assert.match(checkHash({ ...hash, blockSize: 1 }) ?? '', /too weak/);
  assert.match(checkHash({ ...hash, parallelism: 0 }) ?? '', /too weak/);
  assert.match(checkHash({ ...hash, log2N: 40 }) ?? '', /too much memory/);
  assert.match(checkHash({ ...hash, parallelism: 200 }) ?? '', /too much memory/);
});
