// For `node --require`: makes the process see Windows and its fsync, which answers EPERM for every descriptor that is
// not open for writing, and so for every directory.
const fs = require("node:fs");

const { fsync, fsyncSync } = fs;

function refusal(descriptor) {
  try {
    // A write of no bytes changes nothing, and fails if the descriptor is not open for writing.
    fs.writeSync(descriptor, Buffer.alloc(0));
    return null;
  } catch {
    return Object.assign(new Error("EPERM: operation not permitted, fsync"), { code: "EPERM", syscall: "fsync" });
  }
}

fs.fsyncSync = (descriptor) => {
  const error = refusal(descriptor);
  if (error !== null) throw error;
  fsyncSync(descriptor);
};
fs.fsync = (descriptor, done) => {
  const error = refusal(descriptor);
  if (error === null) fsync(descriptor, done);
  else process.nextTick(done, error);
};
require("node:module").syncBuiltinESMExports();
Object.defineProperty(process, "platform", { value: "win32" });
