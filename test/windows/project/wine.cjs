/** Preloaded under Wine 8, which fails a connect after `setKeepAlive`. */
const { Socket } = require('node:net');

process.env.IS_WINE = '1';
Socket.prototype.setKeepAlive = function () {
  return this;
};
