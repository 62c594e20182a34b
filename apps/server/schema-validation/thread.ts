// The program of the thread that checks produced records by their schemas. Batches are read where the broker has put them, in shared memory, and are never
// changed here.
import { answerParent } from "@blumfeld/host/process";
import { type BatchRefusal, RecordChecker } from "@blumfeld/registry/validation";
import { type ChecksDone, type ChecksWanted, type LearntTopic, numbersPerBatch } from "./messages.ts";

/** The thread reports finished checks after this time at the latest, so that their batches do not wait for the checks of all others. */
const reportMsMax = 2;
/** How long one request to the registry may take, and how often it is repeated. */
const registryTimes = { timeoutMs: 2_000, retryCount: 1 };

const blocks = new Map<number, SharedArrayBuffer>();
let checker: RecordChecker | null = null;
let progress = new Int32Array(new SharedArrayBuffer(4));

/**
 * Collects the outcomes of checks, until `send` sends them all in one message to the broker's main thread. When the thread has looked at all batches of a
 * `ChecksWanted`, the message also says what the thread has learnt about the schemas.
 */
class Report {
  #accepted: number[] = [];
  #refused: { id: number; refusal: BatchRefusal }[] = [];

  add(id: number, refusal: BatchRefusal | null): this {
    if (refusal === null) this.#accepted.push(id);
    else this.#refused.push({ id, refusal });
    return this;
  }

  send(learnt: readonly LearntTopic[] | null): void {
    const accepted = this.#accepted;
    const refused = this.#refused;
    send({ accepted, refused, learnt: learnt ?? [], isEnd: learnt !== null } satisfies ChecksDone);
    this.#accepted = [];
    this.#refused = [];
  }
}

const send = answerParent((message) => {
  const wanted = message as ChecksWanted;
  if (wanted.registry !== null) checker = new RecordChecker({ ...wanted.registry, ...registryTimes });
  if (wanted.progress !== null) progress = new Int32Array(wanted.progress);
  for (const { memory, number } of wanted.blocks) blocks.set(number, memory);
  const topics = wanted.topics.map((topic) => checker!.topic(topic));
  const report = new Report();
  let reportedMs = performance.now();
  const { batches } = wanted;
  for (let at = 0; at < batches.length; at += numbersPerBatch) {
    const [id, topic, block, start, length] = batches.slice(at, at + numbersPerBatch) as [
      number,
      number,
      number,
      number,
      number,
    ];
    const records = Buffer.from(blocks.get(block)!, start, length);
    const outcome = topics[topic]!.check(records, (isRunning) => void Atomics.store(progress, 0, isRunning ? id : 0));
    if (outcome instanceof Promise) void outcome.then((refusal) => new Report().add(id, refusal).send(null));
    else report.add(id, outcome);
    const nowMs = performance.now();
    if (nowMs - reportedMs < reportMsMax) continue;
    report.send(null);
    reportedMs = nowMs;
  }
  for (const number of wanted.unused) blocks.delete(number);
  report.send(
    topics.map((topic, index) => {
      const { number, used } = wanted.topics[index]!;
      return { number, ...topic.takeUsedSchemas(used) };
    }),
  );
});
