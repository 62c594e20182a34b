// Loaded into each process of the demo: speeds its wall clock up, and writes its memory after a collection to a file.
import { renameSync, writeFileSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";

const { beganMs, folder, speed } = JSON.parse(process.env.BENCH_DEMO);
const reportMs = 20_000;

const realNow = Date.now;
Date.now = () => beganMs + (realNow() - beganMs) * speed;

function report() {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  const { external, heapUsed } = process.memoryUsage();
  const file = `${folder}/${process.argv[2]}.memory`;
  writeFileSync(`${file}.new`, String(heapUsed + external));
  renameSync(`${file}.new`, file);
}

if (isMainThread) setInterval(report, reportMs).unref();
