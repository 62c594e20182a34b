// The messages with which a process takes a port over from its parent, which has held it until then (held-port.ts).
import type { Server, Socket } from "node:net";

export type PortMessage =
  | { readonly port: "wanted" | "listener" | "done" }
  /** `first`: the bytes that the parent has read from the connection, in base64. */
  | { readonly port: "connection"; readonly first: string };

/** One end of Node's IPC channel: a child process, or `process` in the child. */
export interface PortChannel {
  send(message: PortMessage, handle: Server | Socket | undefined, sent: (error: Error | null) => void): unknown;
  on(event: "message", listener: (message: PortMessage, handle: unknown) => void): unknown;
  on(event: "disconnect", listener: () => void): unknown;
  off(event: "message", listener: (message: PortMessage, handle: unknown) => void): unknown;
}

/** Resolves when the parent has sent everything, and does not listen any more. */
export function receivePort(
  channel: PortChannel,
  onListener: (server: Server) => void,
  onConnection: (socket: Socket) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const onMessage = (message: PortMessage, handle: unknown): void => {
      if (message.port === "listener") onListener(handle as Server);
      // A connection that has closed on its way arrives without a socket.
      if (message.port === "connection" && handle !== undefined) {
        const socket = handle as Socket;
        if (message.first !== "") socket.unshift(Buffer.from(message.first, "base64"));
        onConnection(socket);
      }
      if (message.port !== "done") return;
      channel.off("message", onMessage);
      resolve();
    };
    channel.on("message", onMessage);
    channel.send({ port: "wanted" }, undefined, (error) => error && reject(error));
  });
}
