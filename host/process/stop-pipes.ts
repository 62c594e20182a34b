// Lets a program ask others to stop on Windows, which has neither `ps` nor SIGTERM. Each process listens at one of a
// fixed number of named pipes. A pipe disappears with its process, and only its owner and administrators may write to it.
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

const pipeCount = 256;
const requestLengthMax = 4096;
const silenceMsMax = 30_000;
const agreed = "stopping\n";
/** No process has the pipe, or another user's process has it. */
const absentCodes: readonly (string | undefined)[] = ["ENOENT", "EPERM", "EACCES"];

export class StopPipes {
  readonly #paths: readonly string[];

  constructor(prefix: string, count = pipeCount) {
    this.#paths = Array.from({ length: count }, (_, index) => `${prefix}-${index}`);
  }

  /** Calls `stop` for each request that `isMeant` accepts. Rejects if all pipes are taken. */
  async listen(isMeant: (request: string) => boolean, stop: () => void): Promise<Server> {
    const respond = (socket: Socket): void => {
      let request = "";
      socket.unref().setTimeout(silenceMsMax, () => socket.destroy());
      socket.on("error", () => socket.destroy());
      socket.setEncoding("utf8").on("data", (text: string) => {
        request += text;
        if (request.length > requestLengthMax) return void socket.destroy();
        if (!request.endsWith("\n")) return;
        if (isMeant(request.trimEnd())) socket.write(agreed, () => stop());
        socket.end();
      });
    };
    // Each process begins at another pipe, so its first try usually succeeds. Windows' process ids are multiples of 4.
    const first = (process.pid >> 2) % this.#paths.length;
    for (const path of [...this.#paths.slice(first), ...this.#paths.slice(0, first)]) {
      const server = createServer(respond).listen(path).unref();
      try {
        await once(server, "listening");
        return server;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
      }
    }
    throw new Error(`all ${this.#paths.length} pipes for stop requests are in use`);
  }

  /** Sends one line to every process that listens. Returns how many of them are stopping. */
  async ask(request: string): Promise<number> {
    const responses = await Promise.all(this.#paths.map((path) => askAt(path, request)));
    return responses.filter(Boolean).length;
  }
}

function askAt(path: string, request: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(path, () => socket.write(`${request}\n`));
    socket.setTimeout(silenceMsMax, () =>
      socket.destroy(new Error(`the process at ${path} has not responded within ${silenceMsMax} ms`)),
    );
    socket.on("data", () => resolve(true));
    socket.on("error", (error: NodeJS.ErrnoException) => {
      if (!absentCodes.includes(error.code)) reject(error);
    });
    socket.on("close", () => resolve(false));
  });
}
