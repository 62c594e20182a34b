// Both ends run in this process. A child sends every message back, so the sockets really pass between processes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { HeldPort } from "./held-port.ts";
import { HttpServer } from "./http-server.ts";

const host = "127.0.0.1";
const mirror = `process.on("message", (message, handle) => {
  handle?._handle.readStop?.();
  process.send(message, handle, () => handle?.close?.());
})`;
const limits = {
  headersMsMax: 60_000,
  idleMsMax: 60_000,
  unreadMsMax: 60_000,
  headerBytesMax: 1024,
  connectionCountMax: 10,
  connectionCountPerPeerMax: 10,
};

async function hold() {
  const respond = vi.fn((first: Buffer) => (String(first) === "ping" ? "pong" : null));
  const held = await HeldPort.open({ host, port: 0, respond });
  onTestFinished(() => held.close());
  const client = async (): Promise<Socket> => {
    const socket = connect(held.port, host);
    await once(socket, "connect");
    return socket;
  };
  return { client, held, respond };
}

test("waiting, silent and later connections reach the server with all their bytes and their own address", async () => {
  const { client, held, respond } = await hold();
  const body = Array.from({ length: 20_000 }, (_, at) => at).join();
  const isEchoed = async (socket: Socket): Promise<boolean> => {
    const expected = `\r\n${socket.localPort} ${body}`;
    socket.write(`POST / HTTP/1.1\r\nhost: a\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
    return (await text(socket)).endsWith(expected);
  };
  const silent = await client();
  const waiting = isEchoed(await client());
  await expect.poll(() => respond.mock.calls.length).toBe(1);
  const server = new HttpServer(limits, async (request, response) => {
    response.end(`${request.socket.remotePort} ${await text(request)}`);
  });
  const child = spawn(process.execPath, ["-e", mirror], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
  onTestFinished(() => server.stop(0).then(() => void child.kill()));
  held.offerTo(child, (error) => expect.unreachable(String(error)));
  expect(held.isHeld).toBe(true);
  await server.inherit(null, child);
  expect([await waiting, await isEchoed(silent), await isEchoed(await client())]).toEqual([true, true, true]);
  expect([held.isHeld, respond.mock.calls.length]).toEqual([false, 1]);
});

test("a response ends its connection, and closing ends those that wait", async () => {
  const { client, held } = await hold();
  const silent = await client();
  expect(await text((await client()).end("ping"))).toBe("pong");
  held.close();
  expect([await text(silent), held.isHeld]).toEqual(["", false]);
});

test("a refusal ends the waiting connections, and the port stays", async () => {
  const { client, held, respond } = await hold();
  const response = text((await client()).end("request"));
  await expect.poll(() => respond.mock.calls.length).toBe(1);
  held.refuse("failed");
  expect([await response, held.isHeld]).toEqual(["failed", true]);
});
