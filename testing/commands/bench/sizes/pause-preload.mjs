// Loaded into a measured process. Writes how long its event loop was blocked into a file, a line for each long pause.
import { appendFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

const intervalMs = 10;
const notedMsMin = 20;
const file = `${process.env.BLUMFELD_PAUSES}/${process.pid}`;

let lastMs = performance.now();
function notePause() {
  const pauseMs = performance.now() - lastMs - intervalMs;
  if (pauseMs >= notedMsMin) appendFileSync(file, `${Math.round(pauseMs)}\n`);
  lastMs = performance.now();
}

if (isMainThread) setInterval(notePause, intervalMs).unref();
