// The limits of the TCP transport. Memory grows with the bytes received, and is released when a connection becomes idle.
import { assert, assertRising, kibibyte, mebibyte } from "@blumfeld/core/base";

export interface TcpLimits {
  /** The most memory for incomplete frames of all connections together. If a connection needs more than is left, it is closed (queued.max.request.bytes). */
  readonly receiveBytesMax: number;
  /** The most unsent bytes that one connection may have in memory. With more, it is closed. */
  readonly connectionUnsentBytesMax: number;
  /** The most unsent bytes of all connections. Beyond it, the connection with the most is closed. */
  readonly unsentBytesMax: number;
  /** If the unsent bytes have exceeded this number, `onDrain` is called when they are back to zero. */
  readonly unsentHighWaterBytes: number;
  /** A connection without any traffic for this long is closed (connections.max.idle.ms). */
  readonly connectionIdleMs: number;
  /** A frame that has begun must either end or receive at least this many bytes in each period of `frameProgressMs`. */
  readonly frameProgressBytesMin: number;
  /** The period in which an unfinished frame must receive at least `frameProgressBytesMin`. */
  readonly frameProgressMs: number;
  /** The longest time that may pass between accepting a connection and the end of its TLS handshake. */
  readonly handshakeMsMax: number;
  /** Idle and progress deadlines are checked this often, so a connection may be closed this many milliseconds after its deadline. */
  readonly deadlineTickMs: number;
}

export const tcpLimitsDefault: TcpLimits = {
  receiveBytesMax: 512 * mebibyte,
  connectionUnsentBytesMax: 256 * mebibyte,
  unsentBytesMax: 1024 * mebibyte,
  unsentHighWaterBytes: mebibyte,
  connectionIdleMs: 600_000,
  frameProgressBytesMin: 4 * kibibyte,
  frameProgressMs: 30_000,
  handshakeMsMax: 10_000,
  deadlineTickMs: 1_000,
};

/**
 * All connections without a buffer of their own read into one shared buffer of this size. The next read overwrites it, so bytes that are still needed are
 * copied out of it.
 */
export const landingBytes = 64 * kibibyte;
/** Reads up to this size are copied into memory that is reused in the next turn of the event loop. After a larger read the connection gets its own buffer. */
export const landingCopyBytesMax = 16 * kibibyte;
/** The smallest and the largest size of a busy connection's own buffer, which grows while reads fill it. */
export const ownBufferBytesMin = 64 * kibibyte;
export const ownBufferBytesMax = mebibyte;
assertRising({ landingCopyBytesMax, landingBytes, ownBufferBytesMin, ownBufferBytesMax });
/**
 * For connections whose frames each keep a buffer of their own, such as a client's connection that receives responses. When the buffer of an unfinished frame
 * is full, the bytes received so far are copied to a new buffer, which is this many times as large as these bytes. Because it grows so much, few copies are
 * needed: a response of 1 MiB is copied only once, when just its first part has arrived. If the buffer only doubled, bytes would be copied again and again.
 */
export const ownFrameGrowth = 8;
/**
 * A busy connection's buffer may be larger than its unfinished frame needs, as long as the buffers of all connections together stay below this size, and below
 * a quarter of `receiveBytesMax`.
 */
export const busyBuffersBytesMax = 16 * mebibyte;
/** The most memory kept in free buffers for the next busy connections. */
export const pooledBytesMax = 16 * mebibyte;
/** The largest free buffer that is kept. A standby sends such frames all the time, and new buffers cause full collections. */
export const pooledBufferBytesMax = 4 * mebibyte;
/** Small pieces of received data are copied into blocks of this size. Up to `turnBlocksKeptMax` blocks are kept for the next turn of the event loop. */
export const turnBlockBytes = 256 * kibibyte;
export const turnBlocksKeptMax = 8;
/**
 * A response of at least this size is sent at once, not at the end of the turn of the event loop. The peer can then receive it during the turn, and the
 * response's buffer can be reused for the turn's next response.
 */
export const sentAtOnceBytesMin = 64 * kibibyte;
/**
 * How many bytes all connections together may send from files in one turn of the event loop. That takes about a fifth of a millisecond, in which other requests
 * wait.
 */
export const fileTurnBytesMax = mebibyte;
/** After this time, a turn of the event loop sends nothing more from files, even if it has sent less than `fileTurnBytesMax`. */
export const fileTurnMsMax = 0.5;
/**
 * How long a peer may take to receive one part of a file. Until it has, the file stays on the disk, even if its segment was deleted. Clients themselves give up
 * a response much sooner (request.timeout.ms).
 */
export const fileSendMsMax = 30 * 60_000;
/**
 * The socket is corked while it sends at least this many bytes of a file. Without a cork, the system also sends TCP segments that are not full between two
 * pieces of the file, which costs a tenth more CPU time.
 */
export const corkedBytesMin = 256 * kibibyte;
/** How much of a file the thread pool brings into the page cache at a time. */
export const filePieceBytes = mebibyte;
/**
 * When a socket is full, the system stops sending bytes directly from a file, and does not tell when there is room again. After an ordinary write, Node.js
 * tells this. So the next `wakeBytes` of the file are read into memory and written in the ordinary way. Each time the socket is full again, that number
 * doubles, up to `wakeBytesMax`. Where the system cannot send directly from files, all bytes are written in this way, `wakeBytesMax` at a time.
 */
export const wakeBytes = 4 * kibibyte;
export const wakeBytesMax = 64 * kibibyte;
assertRising({ wakeBytes, wakeBytesMax, filePieceBytes });
/** Up to this many bytes before a part of a file, such as a response's header, go in one TCP segment with it. */
export const aheadBytesMax = 4 * kibibyte;
assertRising({ aheadBytesMax, sentAtOnceBytesMin, turnBlockBytes });
/** A TLS socket gets a chunk of at least this size in a write of its own, which costs less than copying the chunk. */
export const encryptedAloneBytesMin = 128 * kibibyte;
/** About how many bytes a TLS socket encrypts at a time. With less, the additional writes cost more CPU time. */
export const encryptedPieceBytes = 512 * kibibyte;
assertRising({ encryptedAloneBytesMin, encryptedPieceBytes });
/** The most TLS handshakes in progress; each needs some 50 KiB. */
export const handshakesUnderWayMax = 2_000;
/** How many TLS handshakes from one address may be in progress before any of them has succeeded. */
export const addressHandshakesAtFirst = 8;
assertRising({ addressHandshakesAtFirst, handshakesUnderWayMax });
/** A started TLS handshake counts as stalled after this part of its time limit. */
export const handshakeStallShare = 0.2;
/** How many connections with an overdue handshake a listener closes in one turn of the event loop. Node.js accepts only one connection in a turn. */
export const lateClosesPerTurnMax = 2;

assert(landingCopyBytesMax <= turnBlockBytes, "a landed read fits a block of the turn's memory");
assert(ownBufferBytesMin >= 2 * landingCopyBytesMax, "a first own buffer holds a landed read and room for another");
