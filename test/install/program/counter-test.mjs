// For `jepsen-lite simulate --machine`, which runs as separate modules and not as the bundle.
import assert from 'node:assert/strict';
import { HoldfastError } from 'holdfast';
import required from './counter.cjs';

assert.equal(required.HoldfastError, HoldfastError);
export default required.test;
