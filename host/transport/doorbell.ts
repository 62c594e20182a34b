// Listens at an address in place of a program, and starts the program only when the first client connects. Until then the program takes no memory. Once
// started, the program listens at the address itself. The bytes that the first clients have sent until then are passed on to it unchanged, whatever their
// protocol.
import { connect, createServer, type Server, type Socket } from "node:net";
import { listenOn } from "./listening.ts";

export interface DoorbellOptions {
  readonly host: string;
  /** The port to listen at. 0: any free port. */
  readonly port: number;
  /** Starts the program. Resolves when the program listens at this port. If the promise rejects, the next client causes another call. */
  readonly answer: (port: number) => Promise<void>;
}

/** How many clients may wait while the program starts, and how long each of them may wait. */
const waitingMax = 16;
const waitMsMax = 60_000;

export class Doorbell {
  #port: number;
  readonly #options: DoorbellOptions;
  readonly #waiting = new Set<Socket>();
  /** One for each address. Empty while the port is left to the program. */
  #servers: readonly Server[] = [];
  #isClosed = false;

  private constructor(options: DoorbellOptions) {
    this.#options = options;
    this.#port = options.port;
  }

  get port(): number {
    return this.#port;
  }

  /** Begins to listen at the address. Rejects with the system's error if the address is already in use. */
  static async hang(options: DoorbellOptions): Promise<Doorbell> {
    const doorbell = new Doorbell(options);
    await doorbell.#listen();
    return doorbell;
  }

  /** Stops listening and closes the connections that still wait for the program. If the program has already started, it keeps running. */
  close(): void {
    this.#isClosed = true;
    this.#freePort();
    for (const socket of this.#waiting) socket.destroy();
  }

  async #listen(): Promise<void> {
    // These servers alone do not keep the process running: the process may end while no client has connected yet.
    const serverOf = (): Server => createServer({ pauseOnConnect: true }, (socket) => this.#receive(socket)).unref();
    const { port, servers } = await listenOn({ host: this.#options.host, port: this.#port }, serverOf);
    this.#port = port;
    this.#servers = servers;
    if (this.#isClosed) this.#freePort();
  }

  #freePort(): void {
    for (const server of this.#servers) server.close();
    this.#servers = [];
  }

  #receive(socket: Socket): void {
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#waiting.delete(socket));
    if (this.#waiting.size >= waitingMax) return void socket.destroy();
    socket.setTimeout(waitMsMax, () => socket.destroy());
    this.#waiting.add(socket);
    if (this.#servers.length > 0) void this.#open();
  }

  async #open(): Promise<void> {
    const { answer, host } = this.#options;
    // This frees the port at once, so that the program that `answer` starts can listen at it. Connections that were already accepted stay open.
    this.#freePort();
    try {
      await answer(this.port);
      for (const socket of this.#waiting) passOn(socket, host, this.port);
    } catch {
      for (const socket of this.#waiting) socket.destroy();
      if (!this.#isClosed) await this.#listenAgain();
    }
    this.#waiting.clear();
  }

  /** Call this when the program has ended: the next client then starts it again. */
  async hangAgain(): Promise<void> {
    if (!this.#isClosed && this.#servers.length === 0) await this.#listenAgain();
  }

  async #listenAgain(): Promise<void> {
    try {
      await this.#listen();
    } catch {
      // While this process did not listen, the port was free, and another program has taken it.
    }
  }
}

function passOn(client: Socket, host: string, port: number): void {
  const program = connect(port, host);
  client.setTimeout(0);
  const end = (): void => {
    client.destroy();
    program.destroy();
  };
  program.on("error", end);
  program.on("close", end);
  client.on("close", end);
  program.on("connect", () => {
    program.pipe(client);
    client.pipe(program);
  });
}
