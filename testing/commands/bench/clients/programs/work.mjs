// What the JavaScript programs share: the job they are given, and the shape of each measure. A program says how its client does each part.
import { performance } from "node:perf_hooks";

/** { bootstrap, topic, measure, count, valueBytes, atOnce, perSecond } */
export const job = JSON.parse(process.argv[2]);

/** The most memory that was resident, in MB, looked at every 50 ms. */
let residentMax = 0;
const look = () => {
  residentMax = Math.max(residentMax, process.memoryUsage.rss() / 1e6);
};
setInterval(look, 50).unref();

/** `parts`: { importMs, produce(count), consume(count), single(value), keyed(key, value, headers), listen(onValue), close() }. */
export async function measure(parts) {
  const measures = { produce, consume, singles, keyed, latency };
  const result = await measures[job.measure](parts);
  look();
  await parts.close();
  process.stdout.write(`${JSON.stringify({ ...result, residentMax, importMs: parts.importMs })}\n`);
  process.exit(0);
}

/** `countOf`: how much was done, asked afterwards. */
async function timed(countOf, work) {
  const cpuBefore = process.cpuUsage();
  const startedMs = performance.now();
  await work();
  const seconds = (performance.now() - startedMs) / 1000;
  const { system, user } = process.cpuUsage(cpuBefore);
  const count = countOf();
  return { perSecond: count / seconds, cpuMicros: (system + user) / count };
}

/** A short run first, so that connections are open and the code is compiled. */
async function produce(parts) {
  await parts.produce(job.count / 10);
  return timed(
    () => job.count,
    () => parts.produce(job.count),
  );
}

async function consume(parts) {
  return timed(
    () => job.count,
    () => parts.consume(job.count),
  );
}

function singles(parts) {
  const value = Buffer.alloc(job.valueBytes, 97);
  return awaitedSends(() => parts.single(value));
}

/** What most programs send: one record for each call, with a key, a string as its value, and a few headers. */
function keyed(parts) {
  const value = "a".repeat(job.valueBytes);
  return awaitedSends((number) =>
    parts.keyed(`customer-${number % 10_000}`, value, { "content-type": "text/plain", "request-id": `${number}` }),
  );
}

async function awaitedSends(send) {
  let done = 0;
  // So many, or as many as some seconds allow: clients differ fifty-fold.
  const each = async (count, secondsMax) => {
    done = 0;
    const endMs = performance.now() + secondsMax * 1000;
    const worker = async () => {
      for (; done < count && performance.now() < endMs; done++) await send(done);
    };
    await Promise.all(Array.from({ length: job.atOnce }, worker));
  };
  await each(job.count / 10, 1);
  return timed(
    () => done,
    () => each(job.count, 5),
  );
}

/** From `send` to the consumer's hands, at a steady pace. */
async function latency(parts) {
  const delays = [];
  await parts.listen((value) => delays.push(performance.now() - value.readDoubleBE(0)));
  const send = () => {
    const value = Buffer.alloc(job.valueBytes);
    value.writeDoubleBE(performance.now(), 0);
    return parts.single(value);
  };
  for (let at = 0; at < 200; at++) await send();
  while (delays.length < 200) await new Promise((wake) => setTimeout(wake, 10));
  delays.length = 0;
  const startedMs = performance.now();
  const sends = [];
  while (sends.length < job.count) {
    const due = ((performance.now() - startedMs) * job.perSecond) / 1000;
    while (sends.length < Math.min(due, job.count)) sends.push(send());
    await new Promise((wake) => setTimeout(wake, 1));
  }
  await Promise.all(sends);
  while (delays.length < job.count) await new Promise((wake) => setTimeout(wake, 10));
  delays.sort((one, other) => one - other);
  return { p50: delays[Math.floor(delays.length * 0.5)], p99: delays[Math.floor(delays.length * 0.99)] };
}

/** The length of the lists that are sent. kafkajs puts a list's records for one partition into one batch, which brokers refuse above 1 MiB. */
const listLength = Math.min(5000, Math.floor(2e6 / job.valueBytes));

/** Sends `count` records in lists, of which `atOnce` are on their way. */
export async function inLists(count, atOnce, sendList) {
  let left = count;
  const worker = async () => {
    while (left > 0) {
      const length = Math.min(listLength, left);
      left -= length;
      await sendList(length);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}
