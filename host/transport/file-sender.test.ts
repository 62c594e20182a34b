// Tests that sending a file fails if the peer takes too long to receive it. Otherwise a slow peer could keep a deleted file on the disk forever. Also tests
// that no socket stays corked, which would delay each later response.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { FileBytes } from "@blumfeld/core/base";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../process/system-clock.ts";
import { FileSender, FileTurns } from "./file-sender.ts";
import * as system from "./system-send.ts";
import { corkedBytesMin, fileSendMsMax, wakeBytesMax } from "./tcp-limits.ts";

afterEach(() => vi.restoreAllMocks());

test.each([
  [fileSendMsMax / 8, "sent"],
  [fileSendMsMax / 2, "failed"],
])("a peer that takes %d ms for each of four pieces: the file is %s", async (pieceMs, outcome) => {
  let nowMs = 0;
  vi.spyOn(systemClock, "monotonicMs").mockImplementation(() => nowMs);
  const socket = {
    write(_bytes: Buffer, written: () => void) {
      nowMs += pieceMs;
      setImmediate(written);
    },
  } as unknown as Socket;
  const file = { length: 4 * wakeBytesMax, descriptor: -1, read: () => wakeBytesMax } as unknown as FileBytes;
  const ended = new Promise((resolve) => {
    const owner = {
      onFileProgress: () => {},
      onFileSent: () => resolve("sent"),
      onFileFailed: () => resolve("failed"),
    };
    new FileSender(socket, new FileTurns(), owner).send(file);
  });
  expect(await ended).toBe(outcome);
});

test.each([
  ["sends the file", false],
  ["is refused by the file system", true],
])("the socket is corked for a large file, and no longer after it, if sendfile %s", async (_, isRefused) => {
  const corks: boolean[] = [];
  onTestFinished(() => systemSend.mockRestore());
  const systemSend = vi.spyOn(system, "systemSend").mockReturnValue({
    file(_socket, _file, _position, length) {
      if (isRefused) systemSend.mockReturnValue(null);
      return isRefused ? 0 : length;
    },
    ahead: null,
    setCork: (_socket, isCorked) => void corks.push(isCorked),
  });
  const socket = { _handle: { fd: 7 }, write: (_bytes: Buffer, written: () => void) => setImmediate(written) };
  const file = { length: corkedBytesMin, descriptor: 8, position: 0, isCached: true, read: () => {} };
  await new Promise<void>((resolve, reject) => {
    const owner = { onFileProgress: () => {}, onFileSent: resolve, onFileFailed: reject };
    new FileSender(socket as unknown as Socket, new FileTurns(), owner).send(file as unknown as FileBytes);
  });
  expect(corks).toEqual([true, false]);
});

test("the parts of files in one response are sent in one turn of the event loop", async () => {
  vi.spyOn(systemClock, "monotonicMs").mockReturnValue(0);
  vi.spyOn(system, "systemSend").mockReturnValue({ file: (...values) => values[3], ahead: null, setCork: () => {} });
  const file = { length: 70_000, descriptor: 8, position: 0, isCached: true } as FileBytes;
  let sentCount = 0;
  const sender = new FileSender({ _handle: { fd: 7 } } as unknown as Socket, new FileTurns(), {
    onFileProgress: () => {},
    onFileSent: () => void (++sentCount < 10 && sender.send(file)),
    onFileFailed: () => {},
  });
  sender.send(file);
  await new Promise(setImmediate);
  expect(sentCount).toBe(10);
});

test("a part of a file arrives the same with sendfile as by reading and writing", async () => {
  const content = randomBytes(3_000_000);
  const path = join(mkdtempSync(join(tmpdir(), "blumfeld-sendfile-")), "segment");
  writeFileSync(path, content);
  const descriptor = openSync(path, "r");
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
    closeSync(descriptor);
    rmSync(dirname(path), { recursive: true });
  });
  await once(server, "listening");
  const position = 1234;
  const read = (target: Uint8Array, at: number): void => void content.copy(target, 0, position + at);
  const file = { descriptor, position, length: 2_500_000, isCached: true, read } as FileBytes;
  for (const calls of [system.systemSend(), null]) {
    const spy = vi.spyOn(system, "systemSend").mockReturnValue(calls);
    onTestFinished(() => spy.mockRestore());
    const received = buffer(connect((server.address() as AddressInfo).port, "127.0.0.1"));
    const [socket] = (await once(server, "connection")) as [Socket];
    const owner = { onFileProgress: () => {}, onFileSent: () => socket.end(), onFileFailed: () => socket.destroy() };
    new FileSender(socket, new FileTurns(), owner).send(file);
    expect((await received).equals(content.subarray(position, position + file.length))).toBe(true);
  }
});
