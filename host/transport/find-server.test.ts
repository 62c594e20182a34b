// Which servers count as a broker that may still run.
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, test } from "vitest";
import { findServer } from "./find-server.ts";

test.each([
  ["waits for a request", (socket: Socket) => socket.resume(), true],
  ["hangs up", (socket: Socket) => socket.end(), false],
  ["speaks first", (socket: Socket) => socket.resume().write("SSH-2.0"), false],
])("a server that %s", async (_, onSocket, isFound) => {
  const server = createServer(onSocket).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  // A process that stalls may see its timer before the server's reaction.
  await expect
    .poll(() => findServer(`127.0.0.1:${port}`), { timeout: 10_000 })
    .toBe(isFound ? `localhost:${port}` : null);
  await once(server.close(), "close");
  expect(await findServer(`127.0.0.1:${port}`)).toBeNull();
});

test("a text that is no address has no server", async () => {
  expect(await findServer("")).toBeNull();
});
