// A test for `jepsen-lite`, in CommonJS. Its errors have to be those that the kit's nodes throw.
const { defineStateMachine, HoldfastError } = require('holdfast');

const counter = defineStateMachine({
  name: 'counter',
  state: () => ({ sum: 0 }),
  apply: (state, by) => (state.sum += by),
});

module.exports = {
  HoldfastError,
  test: {
    machines: { counter },
    async workload({ machine, registry, invoke, pause, stopped }) {
      const error = await registry.put('', 'no key').catch((thrown) => thrown);
      if (!(error instanceof HoldfastError)) throw new Error('the kit has another HoldfastError');
      while (!stopped()) {
        await invoke('add', {}, () => machine(counter).propose(1));
        await pause(50);
      }
    },
  },
};
