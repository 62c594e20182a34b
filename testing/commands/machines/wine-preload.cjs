// Wine 8 refuses the socket option TCP_KEEPALIVE, and a TLS connection that has asked for it then fails.
const { Socket } = require("node:net");

Socket.prototype.setKeepAlive = function withoutKeepAlive() {
  return this;
};
