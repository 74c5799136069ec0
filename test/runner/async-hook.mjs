/**
 * node:test tracks every promise with an async hook, to know which test a callback belongs to. That
 * takes up to half of the time of tests on virtual time, so they run without it. An uncaught error
 * still fails the run, but its report then names the process instead of the test.
 */
import { createHook } from 'node:async_hooks';

/** Runs the first call of node:test, and returns the hook that it enables, if any. */
export function hookEnabledBy(firstCall) {
  const prototype = Object.getPrototypeOf(createHook({}));
  const { enable } = prototype;
  const hooks = [];
  prototype.enable = function () {
    hooks.push(this);
    return enable.call(this);
  };
  firstCall();
  prototype.enable = enable;
  return hooks[0];
}
