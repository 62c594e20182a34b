// Tests that sending a file fails if the peer takes too long to receive it. Otherwise a slow peer could keep a deleted file on the disk forever. Also tests
// that no socket stays corked, which would delay each later response.
import type { Socket } from "node:net";
import type { FileBytes } from "@blumfeld/core/base";
import { afterEach, expect, test, vi } from "vitest";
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
