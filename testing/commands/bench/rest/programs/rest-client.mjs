// A client of the REST proxy that costs as little as possible, so that the proxy is measured and not this program. Its requests are made before the measure
// begins. rest-client.mjs JOB: { url, cluster, topic, measure, count, valueBytes }. Prints { perSecond, cpuMicros }.
import { request } from "node:http";
import { connect } from "node:net";

const job = JSON.parse(process.argv[2]);
const { hostname, port } = new URL(job.url);
const value = Buffer.alloc(job.valueBytes, 97).toString("base64");
/** As many records in a request, and as many requests at once, as the project's own client gets in `inLists` of clients/programs/work.mjs. */
const batchCount = Math.min(5000, Math.floor(2e6 / job.valueBytes));
const connectionCount = 4;

/** Opens a connection that reads into one large buffer, as the project's own client does. A chunk is valid until `onChunk` returns. */
function open(onOpen, onChunk) {
  const buffer = Buffer.allocUnsafeSlow(1024 * 1024);
  const callback = (length) => void onChunk(buffer.subarray(0, length));
  return connect({ host: hostname, port: Number(port), onread: { buffer, callback } }, onOpen);
}

/** Answers are searched as strings of this length. V8 would ask the system for new memory for each longer one. */
const pieceBytes = 64 * 1024;

/** Returns a function that counts a text in one chunk after another. Two such texts are at least `distance` bytes apart. */
function counterOf(text, distance) {
  // The end of the last piece. A text that is in two pieces is found with it.
  let rest = "";
  return (chunk) => {
    let count = 0;
    for (let from = 0; from < chunk.length; from += pieceBytes) {
      const piece = chunk.toString("latin1", from, from + pieceBytes);
      if ((rest + piece.slice(0, text.length - 1)).includes(text)) count++;
      for (let at = piece.indexOf(text); at >= 0; at = piece.indexOf(text, at + distance)) count++;
      rest = (rest + piece.slice(1 - text.length)).slice(1 - text.length);
    }
    return count;
  };
}

/** Sends v2 requests of many records on a few connections, each the next one when the last is answered. */
async function produce(count) {
  const requestOf = (length) => {
    const body = `{"records":[${Array(length).fill(`{"value":"${value}"}`).join(",")}]}`;
    const type = "application/vnd.kafka.binary.v2+json";
    const head = `POST /topics/${job.topic} HTTP/1.1\r\nHost: localhost\r\nContent-Type: ${type}\r\nContent-Length: ${body.length}\r\n\r\n`;
    return Buffer.from(head + body);
  };
  const whole = requestOf(batchCount);
  let left = count;
  const worker = () =>
    new Promise((resolve, reject) => {
      let answer = "";
      const next = () => {
        if (left <= 0) return resolve(socket.destroy());
        socket.write(left >= batchCount ? whole : requestOf(left));
        left -= batchCount;
      };
      const socket = open(next, (chunk) => {
        answer += chunk.latin1Slice();
        if (!answer.endsWith('"value_schema_id":null}')) return;
        if (!answer.startsWith("HTTP/1.1 200") || answer.includes('"error":"')) reject(new Error(answer.slice(0, 500)));
        answer = "";
        next();
      }).on("error", reject);
    });
  await Promise.all(Array.from({ length: connectionCount }, worker));
}

/** Each answer to a record of a v3 request is longer than this: it has the cluster, the topic, the offset and the time. */
const answerBytesMin = 100;

/** Sends all records on one v3 request, and counts the answers. */
function stream(count) {
  const chunkOf = (length) => {
    const records = `{"value":{"type":"BINARY","data":"${value}"}}`.repeat(length);
    return Buffer.from(`${records.length.toString(16)}\r\n${records}\r\n`);
  };
  const whole = chunkOf(batchCount);
  const countStored = counterOf('"error_code":200', answerBytesMin);
  const countEnds = counterOf("\r\n0\r\n\r\n", 1);
  return new Promise((resolve, reject) => {
    let left = count;
    let answered = 0;
    const write = () => {
      while (left > 0) {
        const chunk = left >= batchCount ? whole : chunkOf(left);
        left -= batchCount;
        if (!socket.write(chunk)) return void socket.once("drain", write);
      }
      socket.write("0\r\n\r\n");
    };
    const begin = () => {
      socket.write(
        `POST ${job.cluster}/topics/${job.topic}/records HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n`,
      );
      write();
    };
    const socket = open(begin, (chunk) => {
      answered += countStored(chunk);
      if (countEnds(chunk.subarray(-7)) === 0) return;
      if (answered < count) reject(new Error(`${answered} of ${count} records were stored`));
      else resolve(socket.destroy());
    }).on("error", reject);
  });
}

const ask = (method, path, body) =>
  new Promise((resolve, reject) => {
    const headers = { "content-type": "application/vnd.kafka.v2+json", accept: "application/vnd.kafka.v2+json" };
    const asked = request({ hostname, port, method, path, headers }, (response) => {
      if (response.statusCode >= 300) reject(new Error(`${path}: ${response.statusCode}`));
      response.resume().on("end", resolve).on("error", reject);
    });
    asked.on("error", reject).end(JSON.stringify(body));
  });

/** Sends a request for records again and again, and counts the records of the answers. Resolves when `count` have come. */
function readRecords(path, count) {
  const whole = `GET ${path} HTTP/1.1\r\nHost: localhost\r\nAccept: application/vnd.kafka.binary.v2+json\r\n\r\n`;
  // A record is longer than its value in base64, so the next offset is at least that far away.
  const countRecords = counterOf('"offset":', value.length);
  return new Promise((resolve, reject) => {
    let seen = 0;
    const next = () => socket.write(whole);
    const socket = open(next, (chunk) => {
      seen += countRecords(chunk);
      if (seen >= count) return resolve(socket.destroy());
      // The list of the records ends with a bracket, which is nowhere else in an answer. The last chunk of the body may follow it.
      if (chunk.includes("]", Math.max(0, chunk.length - 20))) next();
    }).on("error", reject);
  });
}

/** Reads a topic with a v2 consumer instance. */
async function consume(count) {
  const path = "/consumers/bench/instances/reader";
  const partitions = [0, 1, 2, 3].map((partition) => ({ topic: job.topic, partition }));
  await ask("POST", "/consumers/bench", {
    name: "reader",
    "auto.offset.reset": "earliest",
    "fetch.min.bytes": "10000000",
    "auto.commit.enable": "false",
  });
  await ask("POST", `${path}/assignments`, { partitions });
  await ask("POST", `${path}/positions/beginning`, { partitions });
  return timed(() => readRecords(`${path}/records?timeout=1000`, count));
}

async function timed(work) {
  const cpuBefore = process.cpuUsage();
  const startedMs = performance.now();
  await work();
  const seconds = (performance.now() - startedMs) / 1000;
  const { system, user } = process.cpuUsage(cpuBefore);
  return { perSecond: job.count / seconds, cpuMicros: (system + user) / job.count };
}

/** A short run first, so that the code is compiled. */
async function warmed(work) {
  await work(job.count / 10);
  return timed(() => work(job.count));
}

const result = await (job.measure === "consume" ? consume(job.count) : warmed({ produce, stream }[job.measure]));
process.stdout.write(`${JSON.stringify(result)}\n`);
process.exit(0);
