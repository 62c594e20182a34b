// The Network interface: connections that carry Kafka's protocol in frames. A frame is a 4-byte big-endian size, then that many bytes. The sender of a frame
// writes the size; the code that implements the interface reads the sizes of received frames. A connection never allocates memory for bytes that have not
// arrived, whatever size a peer declares.
import type { FileBytes } from "./ports.ts";
import type { TlsMaterial, TlsPeer } from "./tls.ts";

export interface Network {
  /** Binds and accepts connections. Rejects with the system's error code (`EADDRINUSE`, `EACCES`, `EADDRNOTAVAIL`). Port 0 selects a free port. */
  listen(options: ListenOptions, accept: (connection: Connection) => ConnectionHandler): Promise<NetworkListener>;
  /** Opens a connection. Rejects with the system's error code, or with `ETIMEDOUT` after `timeoutMs`. */
  connect(options: ConnectOptions, handlerOf: (connection: Connection) => ConnectionHandler): Promise<Connection>;
}

export interface ListenOptions {
  readonly host: string;
  readonly port: number;
  readonly backlog?: number;
  /**
   * Called for each connecting peer before anything is read from it. Returns how many milliseconds to wait before the connection begins; a negative number
   * closes the connection at once.
   */
  readonly admit?: (remoteAddress: string) => number;
  /**
   * Called if an admitted peer disconnects, or the listener closes, before the connection begins. `accept` is then not called, so this must undo what `admit`
   * has counted for the peer.
   */
  readonly dismissed?: (remoteAddress: string) => void;
  /**
   * If set, connections are encrypted. Called for each new peer, because the certificates may change; existing connections keep the certificates that they
   * began with.
   */
  readonly tls?: () => TlsMaterial;
  /** Called if the TLS handshake with a peer fails; `reason` is for the program's log output. */
  readonly unsecured?: (remoteAddress: string, reason: string) => void;
}

export interface ConnectOptions {
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
  /**
   * How long the memory of a received frame is valid. "turn": the frame is a view of a reused buffer, valid only until the end of the turn of the event loop in
   * which it arrives; copy it to keep it. "own": each frame has its own memory. Default: "own"; a listener's connections have "turn".
   */
  readonly frames?: "turn" | "own";
  /** If set, the connection is encrypted. `timeoutMs` then includes the TLS handshake. */
  readonly tls?: TlsMaterial;
}

export interface NetworkListener {
  readonly host: string;
  readonly port: number;
  /** Stops accepting connections; existing ones stay open. */
  close(): Promise<void>;
}

/** Bytes in memory, or bytes of a file that the connection reads or sends itself. */
export type SentBytes = Uint8Array | FileBytes;

export interface Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  /** What the TLS handshake has shown about the peer. Null or absent if the connection is not encrypted. */
  readonly tls?: TlsPeer | null;
  /**
   * Queues the chunks of one frame, to which the caller has added the size field. Everything that is queued in one turn of the event loop is sent with a single
   * system call at the turn's end. The chunks must not change until they have been sent. `sent` is called when they have been sent, or when the connection ends
   * before that.
   */
  send(chunks: readonly SentBytes[], sent?: () => void): void;
  /** Hands the queued frames to the operating system now, and not at the end of the turn. */
  flush?(): void;
  /** True if `send` accepts bytes of files too, and sends them at less cost than if the caller had read them into memory. Absent: false. */
  readonly sendsFiles?: boolean;
  /** The number of queued bytes that the operating system has not accepted yet. */
  readonly unsentBytes: number;
  /** Stops calls of `onFrame`, even for frames that have already arrived. TCP flow control then makes the peer stop sending. */
  pause(): void;
  /** Allows calls of `onFrame` again. If `resume` is called inside `onFrame`, the calls continue in the next turn of the event loop. */
  resume(): void;
  /** Sends the queued frames, then closes the connection. */
  close(): void;
  /** Closes the connection at once and discards the queued frames. */
  destroy(): void;
}

export interface ConnectionHandler {
  /** Returns the size of the largest frame that is accepted now. Called when a frame's size arrives; a larger or negative size ends the connection. */
  frameBytesMax(): number;
  onFrame(frame: Buffer): void;
  /** Called when `unsentBytes` is back to zero after it was above a limit that the implementation sets, its high-water mark. */
  onDrain?(): void;
  /**
   * Called exactly once when the connection has ended, whatever the cause. `reason` is for the program's log output ("peer closed", "frame size 1195725856 >
   * 104857600", "ECONNRESET" …).
   */
  onClose(reason: string): void;
}
