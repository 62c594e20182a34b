// Looks at the TCP sockets of this process and its descendants in Linux's kernel, and makes them drop every packet.
// That is real silence, with the kernel's own timers, and needs neither root nor a firewall.
import { closeSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import koffi from "koffi";

const libc = koffi.load("libc.so.6");
const systemCall = libc.func("long syscall(long number, long first, long second, long third)");
const getOption = libc.func("int getsockopt(int socket, int level, int name, void *value, void *length)");
const setOption = libc.func("int setsockopt(int socket, int level, int name, void *value, int length)");

const calls = { pidfdOpen: 434, pidfdGetfd: 438 };
const ofSocket = { level: 1, keepAlive: 9, attachFilter: 26 };
const ofTcp = { level: 6, noDelay: 1, keepIdle: 4, info: 11 };
/** In `struct tcp_info`: the milliseconds since data was sent, since data arrived, and since an acknowledgement did. */
const ageOffsets = [44, 52, 56];
/** A filter program of one instruction, "return 0". */
const dropAll = Buffer.allocUnsafeSlow(8).fill(0).fill(6, 0, 1);

export interface KernelSocket {
  readonly pid: number;
  readonly descriptor: number;
  readonly inode: string;
  /** Both are an address and a port in the kernel's hexadecimal form. */
  readonly local: string;
  readonly remote: string;
  readonly isListening: boolean;
}

export const portOf = (end: string): number => Number.parseInt(end.split(":")[1]!, 16);

/** A process or a descriptor may end at any moment. */
function unlessGone<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch (error) {
    if (/^(ENOENT|ESRCH)$/.test((error as NodeJS.ErrnoException).code ?? "")) return null;
    throw error;
  }
}

export function descendantsOf(pid: number): number[] {
  const threads = unlessGone(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  const lists = threads.map((thread) => unlessGone(() => readFileSync(`/proc/${pid}/task/${thread}/children`, "utf8")));
  const children = lists.join(" ").split(" ").filter(Boolean).map(Number);
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

/** The listening and the established sockets. */
export function socketsOf(pids: readonly number[]): KernelSocket[] {
  const lines = ["tcp", "tcp6"].flatMap((name) =>
    (unlessGone(() => readFileSync(`/proc/net/${name}`, "utf8")) ?? "").split("\n"),
  );
  const rows = lines.map((line) => line.trim().split(/\s+/)).filter((row) => row[3] === "01" || row[3] === "0A");
  const byInode = new Map(rows.map((row) => [`socket:[${row[9]}]`, row]));
  return pids.flatMap((pid) =>
    (unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? []).flatMap((name) => {
      const inode = unlessGone(() => readlinkSync(`/proc/${pid}/fd/${name}`)) ?? "";
      const [, local, remote, state] = byInode.get(inode) ?? [];
      if (local === undefined) return [];
      return { pid, descriptor: Number(name), inode, local, remote: remote!, isListening: state === "0A" };
    }),
  );
}

/** Null if the socket was closed meanwhile. */
function withDescriptor<Result>({ descriptor, inode, pid }: KernelSocket, use: (own: number) => Result): Result | null {
  const owner = Number(systemCall(calls.pidfdOpen, pid, 0, 0));
  const own = owner < 0 ? -1 : Number(systemCall(calls.pidfdGetfd, owner, descriptor, 0));
  const errno = koffi.errno();
  try {
    if (own >= 0) return readlinkSync(`/proc/self/fd/${own}`) === inode ? use(own) : null;
    if (errno === koffi.os.errno.ESRCH || errno === koffi.os.errno.EBADF) return null;
    throw new Error(`the socket ${descriptor} of the process ${pid} cannot be opened: errno ${errno}`);
  } finally {
    for (const each of [own, owner]) if (each >= 0) closeSync(each);
  }
}

function optionOf(socket: number, level: number, name: number, bytes = 4): Buffer {
  const value = Buffer.alloc(bytes);
  if (getOption(socket, level, name, value, Int32Array.of(bytes)) !== 0)
    throw new Error(`getsockopt: errno ${koffi.errno()}`);
  return value;
}

/** `keepAliveSeconds` is null without keep-alive. */
export const optionsOf = (socket: KernelSocket) =>
  withDescriptor(socket, (own) => ({
    noDelay: optionOf(own, ofTcp.level, ofTcp.noDelay).readInt32LE() !== 0,
    keepAliveSeconds:
      optionOf(own, ofSocket.level, ofSocket.keepAlive).readInt32LE() === 0
        ? null
        : optionOf(own, ofTcp.level, ofTcp.keepIdle).readInt32LE(),
  }));

/** The time since this end has sent data, or has got any packet but the probe of the other end. */
export const idleMsOf = (socket: KernelSocket): number | null =>
  withDescriptor(socket, (own) => {
    const info = optionOf(own, ofTcp.level, ofTcp.info, 104);
    return Math.min(...ageOffsets.map((offset) => info.readUInt32LE(offset)));
  });

/** From now on, the socket drops whatever arrives: data, acknowledgements, resets and, if it listens, new connections. */
export function deafen(socket: KernelSocket): void {
  const program = Buffer.alloc(16);
  program.writeUInt16LE(1);
  program.writeBigUInt64LE(koffi.address(dropAll), 8);
  withDescriptor(socket, (own) => {
    if (setOption(own, ofSocket.level, ofSocket.attachFilter, program, program.length) !== 0)
      throw new Error(`setsockopt: errno ${koffi.errno()}`);
  });
}

/** The connections whose two ends both belong to these sockets. */
export function connectionsAmong(sockets: readonly KernelSocket[]): { client: KernelSocket; server: KernelSocket }[] {
  const listening = new Set(sockets.filter(({ isListening }) => isListening).map(({ local }) => portOf(local)));
  return sockets.flatMap((client) => {
    const server = sockets.find(({ local, remote }) => local === client.remote && remote === client.local);
    return server !== undefined && listening.has(portOf(server.local)) ? { client, server } : [];
  });
}
