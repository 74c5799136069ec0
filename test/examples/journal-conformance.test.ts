/** The store of examples/swap-the-store passes the conformance suite, called as by a user. */
import { testLogStore } from 'holdfast/conformance';
import { createStore } from '../../examples/swap-the-store/journal-log-store.ts';
import { conformanceTest as test } from '../support/conformance.ts';

const module = new URL('../../examples/swap-the-store/journal-log-store.js', import.meta.url);
testLogStore({ test, create: createStore, module });
