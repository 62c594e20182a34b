// Opens many hostile connections of one kind, in a process of its own: `KIND COUNT HOST PORT FROM`. Prints a line when they are open. When its standard input
// ends, prints how many were opened, and ends. FROM is the loopback address that they come from, because one address has too few ports for all of them.
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectSecurely } from "node:tls";
import { fetchFrame } from "../bench/load/frames.ts";

const [kind, countText, host, portText, from] = process.argv.slice(2) as [string, string, string, string, string];
const count = Number(countText);
const port = Number(portText);
/** How many connections are opened at a time. More would only fill the listener's backlog. */
const connectingMax = 200;

function open(): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, localAddress: from });
    socket.once("connect", () => resolve(socket));
    socket.once("error", () => resolve(null));
  });
}

/** Returns how many connections were opened; for `connects`, in each second. */
type Opened = () => number;

async function openAll(greet: (socket: Socket) => void): Promise<Opened> {
  let opened = 0;
  let left = count;
  const work = async (): Promise<void> => {
    while (left-- > 0) {
      const socket = await open();
      if (socket === null) continue;
      opened++;
      socket.on("error", () => {});
      greet(socket);
    }
  };
  await Promise.all(Array.from({ length: connectingMax }, work));
  return () => opened;
}

/** The first message of a TLS handshake, as a client sends it. */
function greeting(): Promise<Buffer> {
  return new Promise((resolve) => {
    const pipe = new Duplex({ read() {}, write: (chunk: Buffer) => resolve(chunk) });
    connectSecurely({ socket: pipe, rejectUnauthorized: false }).on("error", () => {});
  });
}

const frameOf100MiB = Buffer.from([0x06, 0x40, 0x00, 0x00, 0x00]);

const kinds: Readonly<Record<string, () => Promise<Opened>>> = {
  idle: () => openAll((socket) => socket.resume()),
  async "half-handshakes"() {
    const hello = await greeting();
    return openAll((socket) => socket.resume().write(hello));
  },
  "slow-senders": () =>
    openAll((socket) => {
      socket.resume().write(frameOf100MiB);
      const drip = setInterval(() => socket.write("x"), 10_000);
      socket.once("close", () => clearInterval(drip));
    }),
  // Requests 50 MiB and reads nothing of the response.
  "silent-readers": () => openAll((socket) => socket.pause().write(fetchFrame("flood", 0, 50 * 1024 * 1024))),
  /** Opens `count` connections per second until the process ends. */
  async connects() {
    const startedMs = performance.now();
    let opened = 0;
    void (async () => {
      for (let made = 0; ;) {
        const due = Math.min(((performance.now() - startedMs) / 1000) * count, made + count);
        while (made < due) {
          made++;
          void open().then((socket) => {
            if (socket !== null) opened++;
            socket?.on("error", () => {}).resetAndDestroy();
          });
        }
        await sleep(5);
      }
    })();
    return () => Math.round((opened * 1000) / (performance.now() - startedMs));
  },
};

let openedCount: Opened = () => 0;
process.stdin.on("end", () => process.stdout.write(`${openedCount()}\n`, () => process.exit(0))).resume();
openedCount = await kinds[kind]!();
process.stdout.write("begun\n");
setInterval(() => {}, 60_000);
