// Reads the batch headers of a segment file in pieces of bounded size: no batch is ever read as a whole, whatever its length field says. HeaderWalk is
// synchronous; its position and header are valid until its next step. Messages of magic 0 and 1 are presented with a batch header (writeMessageHeader), so that
// callers know only one format.
import { crc32 } from "node:zlib";
import { type DiskFile, mebibyte } from "../../base/index.ts";
import {
  batchAt,
  batchBaseOffset,
  batchHeaderBytes,
  batchLastOffset,
  batchMagic,
  crc32c,
  isOldMessage,
  messageAt,
  messageBytesMin,
  storedSizeAt,
  writeMessageHeader,
} from "../../model/index.ts";

/** How many bytes a search for batches reads at a time: enough for the headers of small batches within one index interval. */
const headerPieceBytes = 8 * 1024;
/** How many bytes are read at a time when every byte is checked. */
const wholePieceBytes = mebibyte;

/** All instances of HeaderWalk share this buffer. They are synchronous and never nested, so none overwrites what another one still needs. */
const sharedPiece = Buffer.allocUnsafeSlow(headerPieceBytes);
const sharedMessageHeader = Buffer.allocUnsafeSlow(batchHeaderBytes);

export class HeaderWalk {
  /** The part of the file that was read last. The current batch's header begins at the position `at` in it. */
  piece: Buffer = sharedPiece;
  at = 0;
  /** The current batch's position in the file. */
  position = 0;
  sizeBytes = 0;
  /** The position in the segment's file where bytes were found that are not a whole batch; -1 if there were none. */
  damagedAt = -1;
  private readonly file: DiskFile;
  private readonly end: number;
  private pieceStart = 0;
  private pieceEnd = 0;
  private nextPosition: number;

  /** Walks through the batches from the one at `position` to `end`, both positions in the file. */
  constructor(file: DiskFile, position: number, end: number) {
    this.file = file;
    this.nextPosition = position;
    this.end = end;
  }

  /** Goes to the next batch. Returns false at the end, and at bytes that are not a whole batch: then `damagedAt` is set. */
  next(): boolean {
    const position = this.nextPosition;
    if (position >= this.end) return false;
    if (position < this.pieceStart || position + batchHeaderBytes > this.pieceEnd) this.readPiece(position);
    const at = position - this.pieceStart;
    const size = storedSizeAt(sharedPiece, at, this.pieceEnd - this.pieceStart);
    if (size < 0 || position + size > this.end) {
      this.damagedAt = position;
      return false;
    }
    this.piece = sharedPiece;
    this.at = at;
    if (isOldMessage(sharedPiece, at)) this.showMessage(at);
    this.position = position;
    this.sizeBytes = size;
    this.nextPosition = position + size;
    return true;
  }

  private readPiece(position: number): void {
    // The piece in memory already reaches `end`, so there is nothing more to read. The caller asks for a new piece whenever fewer bytes are left than a batch
    // header has. But a message in an old format can be that short, and then it is already complete in memory.
    if (position >= this.pieceStart && this.pieceEnd === this.end) return;
    const wanted = Math.min(sharedPiece.length, this.end - position);
    const count = this.file.read(sharedPiece.subarray(0, wanted), position);
    this.pieceStart = position;
    this.pieceEnd = position + count;
  }

  private showMessage(at: number): void {
    writeMessageHeader(sharedMessageHeader, sharedPiece, at);
    this.piece = sharedMessageHeader;
    this.at = 0;
  }

  get baseOffset(): number {
    return batchBaseOffset(this.piece, this.at);
  }
  get lastOffset(): number {
    return batchLastOffset(this.piece, this.at);
  }
  /** A copy of the current batch's header. */
  header(): Buffer {
    return Buffer.from(this.piece.subarray(this.at, this.at + batchHeaderBytes));
  }
}

/**
 * Recovery can be sure to have at least this many bytes from the beginning of each batch in memory, or the whole batch if it is smaller. It mostly needs only
 * the batch's header, but for a transaction marker it also needs the record.
 */
export const headBytes = 1024;
const noBytes = Buffer.alloc(0);

/** A request to read part of a file into `target`. */
export interface PieceRead {
  readonly file: DiskFile;
  readonly target: Buffer;
  readonly position: number;
}

/**
 * A generator that reads a file ahead: it requests the next piece before it processes the previous one. Each `yield` makes a request, and returns the byte
 * count of the request *before* it. At the end, the generator yields null, which requests nothing and returns the byte count of the last request. The same code
 * can run synchronously or on the thread pool.
 */
export type Reading<T> = Generator<PieceRead | null, T, number>;

export function readNow<T>(reading: Reading<T>): T {
  let answer = 0;
  let count = 0;
  for (;;) {
    const step = reading.next(answer);
    if (step.done === true) return step.value;
    answer = count;
    count = step.value === null ? 0 : step.value.file.read(step.value.target, step.value.position);
  }
}

/**
 * Runs the generator, with its reads on the thread pool. `onRead` is called after each piece that was read. The generator continues when the promise that
 * `onRead` returns has settled.
 */
export async function readAsync<T>(
  reading: Reading<T>,
  onRead: (bytes: number) => Promise<unknown>,
  read = ({ file, position, target }: PieceRead): Promise<number> => file.readAsync(target, position),
): Promise<T> {
  let answer = 0;
  let underWay = Promise.resolve(0);
  for (;;) {
    const step = reading.next(answer);
    if (step.done === true) return step.value;
    const before = underWay;
    underWay = step.value === null ? Promise.resolve(0) : read(step.value);
    // The error is handled where the promise is awaited. If the generator ends before that, the error must not become an unhandled rejection.
    underWay.catch(() => {});
    answer = await before;
    await onRead(answer);
  }
}

/** A moving window over the file, with two buffers: one is processed while the other is filled. */
class PieceWindow {
  /** The part of the file that is in memory: `bytes` from `start` to `stop` are the file's bytes from `position` on. */
  bytes: Buffer = noBytes;
  start = 0;
  stop = 0;
  position = 0;
  private readonly file: DiskFile;
  private readonly end: number;
  private readonly pieceBytes: number;
  private next: Buffer;
  private askedTo: number;

  constructor(file: DiskFile, start: number, end: number) {
    this.position = this.askedTo = start;
    this.file = file;
    this.end = end;
    this.pieceBytes = Math.min(wholePieceBytes, end - start);
    // The buffer has additional room before each piece, for the end of the previous piece that is not processed yet.
    this.next = Buffer.allocUnsafeSlow(headBytes + this.pieceBytes);
  }

  indexOf(position: number): number {
    return this.start + position - this.position;
  }

  /**
   * Reads the next piece of the file. Keeps the bytes of the previous piece from `from` on, at most `headBytes`, in front of the new one. Returns false at the
   * end of the file.
   */
  *advance(from: number): Reading<boolean> {
    if (this.bytes === noBytes) yield this.ask();
    // The only piece is in memory already, so the file is shorter than it should be.
    if (this.next === noBytes) return false;
    const left = this.stop - this.indexOf(from);
    const filled = this.next;
    this.bytes.copy(filled, headBytes - left, this.stop - left, this.stop);
    this.next = this.bytes;
    this.bytes = filled;
    this.start = headBytes - left;
    this.position = from;
    const count: number = yield this.ask();
    this.stop = headBytes + count;
    return count > 0;
  }

  private ask(): PieceRead | null {
    const position = this.askedTo;
    const length = Math.min(this.pieceBytes, this.end - position);
    if (length === 0) return null;
    if (this.next.length === 0) this.next = Buffer.allocUnsafeSlow(headBytes + this.pieceBytes);
    this.askedTo += length;
    return { file: this.file, target: this.next.subarray(headBytes, headBytes + length), position };
  }
}

/**
 * Passes each whole batch with a correct checksum from `start` to `end` of the file to `take`. Ends before the first batch that is incomplete or has a wrong
 * checksum, and when `take` returns false. Reads each byte once, in pieces, so a wrong length field cannot make it allocate much memory. `take` gets a buffer
 * and the position of the header in it, with at least `headBytes` of the batch, valid during the call.
 */
export function* checkBatches(
  file: DiskFile,
  end: number,
  take: (buffer: Buffer, at: number, sizeBytes: number) => boolean,
  start = 0,
): Reading<void> {
  if (end - start < messageBytesMin) return;
  const window = new PieceWindow(file, start, end);
  const head = Buffer.allocUnsafeSlow(headBytes);
  for (let position = start; position + messageBytesMin <= end;) {
    if (window.stop - window.indexOf(position) < Math.min(headBytes, end - position)) yield* window.advance(position);
    const { bytes, stop } = window;
    const at = window.indexOf(position);
    const size = storedSizeAt(bytes, at, stop);
    const magic = bytes[at + batchAt.magic]!;
    if (size < 0 || position + size > end || magic > batchMagic) return;
    const isOld = magic < batchMagic;
    const { checksumOf, crcAt, from } = isOld ? messageChecksum : batchChecksum;
    const checksum = bytes.readUInt32BE(at + crcAt);
    const isInPiece = at + size <= stop;
    if (isOld) writeMessageHeader(head, bytes, at);
    else if (!isInPiece) bytes.copy(head, 0, at, Math.min(at + headBytes, stop));
    const found = isInPiece
      ? checksumOf(bytes.subarray(at + from, at + size))
      : yield* checksumAcross(window, position + from, position + size, checksumOf);
    if (found !== checksum || !(isInPiece && !isOld ? take(bytes, at, size) : take(head, 0, size))) return;
    position += size;
  }
}

/** How the checksum of a record batch is computed: `checksumOf` is applied to the bytes from `from` to the batch's end. The result is stored at `crcAt`. */
const batchChecksum = { from: batchAt.attributes, crcAt: batchAt.crc, checksumOf: crc32c };
const messageChecksum = { from: messageAt.magic, crcAt: messageAt.crc, checksumOf: crc32 };

/**
 * Reads the bytes between two positions and writes them again. A failed sync leaves pages that look written but are not on the device, and only a new write
 * makes the next sync include them.
 */
export function* writeAgain(file: DiskFile, from: number, end: number): Reading<void> {
  const piece = Buffer.allocUnsafeSlow(Math.min(wholePieceBytes, Math.max(0, end - from)));
  for (let position = from; position < end;) {
    const target = piece.subarray(0, Math.min(piece.length, end - position));
    yield { file, target, position };
    const count: number = yield null;
    if (count === 0) return;
    file.write([target.subarray(0, count)], position);
    position += count;
  }
}

/**
 * The checksum of the file's bytes from `start` to `end`; -1 if the file ends too early. If not all of these bytes are in memory, reads the next pieces of the
 * file.
 */
function* checksumAcross(
  window: PieceWindow,
  start: number,
  end: number,
  checksumOf: (bytes: Buffer, previous: number) => number,
): Reading<number> {
  let checksum = 0;
  for (let from = start; from < end;) {
    if (window.indexOf(from) >= window.stop && !(yield* window.advance(from))) return -1;
    const to = Math.min(window.indexOf(end), window.stop);
    checksum = checksumOf(window.bytes.subarray(window.indexOf(from), to), checksum);
    from += to - window.indexOf(from);
  }
  return checksum;
}
