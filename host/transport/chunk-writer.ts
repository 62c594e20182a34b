// Writes a list of chunks to a socket. A plain socket gets them in one writev, without a copy.
//
// A TLS socket first copies the chunks of a write into one buffer, unless there is only one. It then encrypts all of it
// at once, into memory that it keeps for later writes. So it gets a large chunk by itself, and a large response in pieces.
import type { Socket } from "node:net";
import { encryptedAloneBytesMin, encryptedPieceBytes } from "./tcp-limits.ts";

type Written = (error?: Error | null) => void;

/**
 * Calls `written` once, when the socket has taken all chunks or has ended. Nothing else may be written until then. The
 * list must not be empty, and may be changed.
 */
export function writeChunks(socket: Socket, chunks: Uint8Array[], written: Written): void {
  if ("encrypted" in socket) writePieces(socket, chunks, 0, written);
  else writeTogether(socket, chunks, 0, chunks.length, written);
}

function writePieces(socket: Socket, chunks: Uint8Array[], from: number, written: Written): void {
  const first = chunks[from]!;
  if (first.length > encryptedPieceBytes + encryptedAloneBytesMin) {
    chunks[from] = first.subarray(encryptedPieceBytes);
    socket.write(first.subarray(0, encryptedPieceBytes), continuing(socket, chunks, from, written));
    return;
  }
  let to = from + 1;
  let room = first.length < encryptedAloneBytesMin ? encryptedPieceBytes - first.length : 0;
  while (room > 0 && to < chunks.length && chunks[to]!.length < encryptedAloneBytesMin) room -= chunks[to++]!.length;
  writeTogether(socket, chunks, from, to, to === chunks.length ? written : continuing(socket, chunks, to, written));
}

/** Once the socket is destroyed, the memory of the chunks may be in use for something else, and is not read again. */
function continuing(socket: Socket, chunks: Uint8Array[], from: number, written: Written): Written {
  return (error) => (error || socket.destroyed ? written(error) : writePieces(socket, chunks, from, written));
}

function writeTogether(socket: Socket, chunks: Uint8Array[], from: number, to: number, written: Written): void {
  if (to - from === 1) {
    socket.write(chunks[from]!, written);
    return;
  }
  socket.cork();
  for (let index = from; index < to - 1; index++) socket.write(chunks[index]!);
  socket.write(chunks[to - 1]!, written);
  socket.uncork();
}
