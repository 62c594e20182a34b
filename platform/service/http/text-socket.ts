// A WebSocket that carries text. `send` waits until the client has taken the text. So a slow client delays only the code that sends to it. A client that does
// not answer any more is disconnected.

/** WebSocket's codes for the end of a connection. */
export const closeCodes = { done: 1000, goingAway: 1001, unsupported: 1003, refused: 1008, failed: 1011 } as const;

export interface TextSocket {
  /** Aborts when the WebSocket's connection has ended. */
  readonly signal: AbortSignal;
  /** Calls back with each text that the client sends. */
  onText(callback: (text: string) => void): void;
  /** Resolves when the client's system has taken the text, or when the connection has ended. */
  send(text: string | Buffer): Promise<void>;
  /** Ends the connection after what was sent. The reason is cut to 120 bytes. Only the first call counts. */
  close(code: number, reason: string): void;
}
