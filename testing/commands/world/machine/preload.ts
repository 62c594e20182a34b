// Runs first in every process and thread of the world. It moves their clocks and timers as the file of `clocks.ts` says.
import dns from "node:dns";
import fs, {
  appendFileSync,
  existsSync,
  fstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";
import type { Shift, ShiftChange } from "./clocks.ts";
import type { TrapPlan } from "./trap.ts";

/** Node has no public way to move a timer, or to ask whether it has ended. */
type Timer = NodeJS.Timeout & { _idleTimeout: number; readonly _destroyed: boolean };

const lookMs = 100;
/** Shorter timers fire soon enough by themselves. */
const movedDelayMsMin = 1000;

const folder = process.env.WORLD_FOLDER!;
const realWallMs = Date.now;
const realMonotonicMs = performance.now.bind(performance);
const readChange = (): ShiftChange => JSON.parse(readFileSync(`${folder}/clocks.json`, "utf8"));

let change = readChange();
let readMs = realWallMs();
let speed = 1;

function shift(): Shift {
  const nowMs = realWallMs();
  if (nowMs - readMs >= lookMs) {
    change = readChange();
    readMs = nowMs;
  }
  const { after, atMs, before, overMs } = change;
  speed = 1;
  if (nowMs < atMs) return before;
  if (nowMs >= atMs + overMs) return after;
  speed += (after.monotonicMs - before.monotonicMs) / overMs;
  const gainedMs = Math.floor((nowMs - atMs) * (speed - 1));
  return { ...before, wallMs: before.wallMs + gainedMs, monotonicMs: before.monotonicMs + gainedMs };
}

const first = shift();
Date.now = () => realWallMs() + shift().wallMs;
performance.now = () => realMonotonicMs() + shift().monotonicMs - first.monotonicMs;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, subclass) => Reflect.construct(target, args.length > 0 ? args : [Date.now()], subclass),
});

function wallShiftAt(realMs: number): number {
  const lines = readFileSync(`${folder}/clocks.json.history`, "utf8").split("\n").slice(0, -1);
  const changes: ShiftChange[] = lines.map((line) => JSON.parse(line));
  return changes.findLast(({ atMs }) => atMs <= realMs)?.after.wallMs ?? 0;
}

// A machine dates its files by its own clock, and a segment with timestamps from the future ages from its file's date.
const statSync = new Proxy(fs.statSync, {
  apply(target, self, args) {
    const status: fs.Stats | undefined = Reflect.apply(target, self, args);
    if (status !== undefined && String(args[0]).endsWith(".log")) status.mtimeMs += wallShiftAt(status.mtimeMs);
    return status;
  },
});
/** Returns the function that notes how much of a segment is on the disk once a sync has ended. A power cut keeps only that. */
function beginSync(descriptor: number): () => void {
  if (!/\.log(\.\w+)?$/.test(readlinkSync(`/proc/self/fd/${descriptor}`))) return () => {};
  const { ino, size } = fstatSync(descriptor);
  return () => appendFileSync(`${folder}/synced.txt`, `${ino} ${size}\n`);
}

const { fsync: realSync, fsyncSync: realSyncNow } = fs;
function fsync(descriptor: number, done: fs.NoParamCallback): void {
  const note = beginSync(descriptor);
  realSync(descriptor, (error) => {
    if (error === null) note();
    done(error);
  });
}
function fsyncSync(descriptor: number): void {
  const note = beginSync(descriptor);
  realSyncNow(descriptor);
  note();
}
// The names of outside systems lead to the addresses in a file of `world.ts`.
dns.lookup = new Proxy(dns.lookup, {
  apply(target, self, [name, ...rest]) {
    const address = String(name).endsWith(".test") ? readFileSync(`${folder}/${name}`, "utf8") : name;
    return Reflect.apply(target, self, [address, ...rest]);
  },
});
Object.assign(fs, { fsync, fsyncSync, statSync });
syncBuiltinESMExports();

const dueTimes = new Map<Timer, number>();
const sockets = new Set<Socket>();
let applied = first;
const { refresh } = setInterval(applyShift, lookMs).unref();

function applyShift(): void {
  const current = shift();
  for (const [timer, dueMs] of dueTimes) {
    if (timer._destroyed) dueTimes.delete(timer);
    else if (current.monotonicMs !== applied.monotonicMs) reschedule(timer, dueMs);
  }
  if (current.sleepCount !== applied.sleepCount)
    for (const socket of sockets) socket.destroy(Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" }));
  applied = current;
}

function reschedule(timer: Timer, dueMs: number): void {
  const delayMs = timer._idleTimeout;
  timer._idleTimeout = Math.max(1, Math.ceil((dueMs - performance.now()) / speed));
  refresh.call(timer);
  timer._idleTimeout = delayMs;
}

function movable<Start extends typeof setTimeout | typeof setInterval>(start: Start): Start {
  return new Proxy(start, {
    apply(target, self, [callback, delayMs, ...args]) {
      if (!(delayMs >= movedDelayMsMin)) return Reflect.apply(target, self, [callback, delayMs, ...args]);
      const noteStart = () => dueTimes.set(timer, performance.now() + delayMs);
      const fire = (): void => {
        noteStart();
        callback.apply(timer, args);
      };
      const timer: Timer = Reflect.apply(target, self, [fire, delayMs]);
      timer.refresh = () => {
        noteStart();
        refresh.call(timer);
        return timer;
      };
      noteStart();
      return timer;
    },
  });
}

globalThis.setTimeout = movable(setTimeout);
globalThis.setInterval = movable(setInterval);
Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
  apply(target, socket: Socket, args) {
    sockets.add(socket.once("close", () => sockets.delete(socket)));
    return Reflect.apply(target, socket, args);
  },
});

const trapFile = `${folder}/trap-${process.pid}.json`;
const requestHeadBytes = 4096;

/** Takes the trap that waits for this request, if there is one. */
function takeTrap(chunk: string | Uint8Array): TrapPlan | null {
  if (!existsSync(trapFile)) return null;
  try {
    const plan: TrapPlan = JSON.parse(readFileSync(trapFile, "utf8"));
    const head = typeof chunk === "string" ? chunk : String.fromCharCode(...chunk.subarray(0, requestHeadBytes));
    if (!new RegExp(plan.request, "s").test(head)) return null;
    rmSync(trapFile);
    return plan;
  } catch (error) {
    // Another thread was first.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}

Socket.prototype.write = new Proxy(Socket.prototype.write, {
  apply(target, socket: Socket, args) {
    const plan = takeTrap(args[0]);
    // The rest of the request is written in this turn of the event loop.
    if (plan?.isSent) setImmediate(() => process.kill(process.pid, plan.signal));
    else if (plan !== null) process.kill(process.pid, plan.signal);
    return Reflect.apply(target, socket, args);
  },
});

function reportCost(): void {
  setFlagsFromString("--expose-gc");
  // The second collection waits until the buffers that the first has found are freed.
  runInNewContext("gc(); gc()");
  const { external, heapUsed } = process.memoryUsage();
  const file = `${folder}/cost-${process.pid}.json`;
  const cost = { memoryBytes: heapUsed + external, descriptors: readdirSync("/proc/self/fd").length };
  writeFileSync(`${file}.new`, JSON.stringify(cost));
  renameSync(`${file}.new`, file);
}

if (isMainThread) process.on("SIGURG", reportCost);
