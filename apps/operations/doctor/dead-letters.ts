// Finds the topics to which consumers have recently written dead letters. Such a consumer has no lag, and looks healthy.
import type { Admin, LogBatch } from "@blumfeld/client";
import { type Finding, warning } from "@blumfeld/core/base/findings";
import { cursorHeaders } from "@blumfeld/core/model";
import { briefly } from "../diagnosis/sampling.ts";
import type { Place } from "../groups/offsets.ts";

/** Only a record's headers prove that it is a dead letter, but reading all topics at each check would cost too much. */
const likelyName = /dead|dlq|dlt|fail|error/i;
/** A topic with such a name counts even without the headers, which Kafka Connect omits by default. */
export const deadLetterName = /(^|[-_.])(dlq|dlt|dead[-_.]?letters?|deadletter)([-_.]|$)/i;
const ownHeader = "__dlq.errors.topic";
const otherHeaders = ["__connect.errors.topic", "kafka_dlt-original-topic"];
const retryName = /(\.retry-\d+|-blumfeld-redelivery)$/;
const partitionsReadMax = 200;
const recentMs = 86_400_000;

export async function checkDeadLetters(admin: Admin, places: readonly Place[], nowMs: number): Promise<Finding[]> {
  const asked = places
    .filter(({ topic }) => likelyName.test(topic) && !retryName.test(topic))
    .slice(0, partitionsReadMax)
    .map(({ partition, topic }) => ({ topic, partition, spec: { timestamp: nowMs - recentMs } }));
  if (asked.length === 0) return [];
  const recent = (await admin.findOffsets(asked, briefly))
    .filter(({ error, offset }) => error === null && offset >= 0)
    .map(({ offset, partition, topic }) => ({ topic, partition, offset, bytesMax: 4096 }));
  if (recent.length === 0) return [];
  // A topic that the user may not read has no batches.
  const parts = await admin.readLogs(recent, briefly);
  const nextSteps = new Map<string, string>();
  for (const [at, { topic }] of recent.entries()) {
    const letters = parts[at]!.batches.flatMap(firstHeaderNames);
    if (letters.some((names) => names.includes(ownHeader)))
      nextSteps.set(
        topic,
        `\`blum topic dead-letters ${topic}\` lists those that wait; remove the cause, and replay them`,
      );
    else if (letters.some((names) => deadLetterName.test(topic) || otherHeaders.some((name) => names.includes(name))))
      nextSteps.set(topic, `\`blum consume ${topic} --exit --json\` shows them with their headers; remove the cause`);
  }
  return Array.from(nextSteps, ([topic, nextStep]) =>
    warning("dead letters", `the topic ${topic} has got dead letters in the last 24 hours`, nextStep),
  );
}

/** The names of the headers of a batch's first record, in a list that is empty if the batch has no record. */
function firstHeaderNames(batch: LogBatch): string[][] {
  const cursor = batch.cursor();
  return cursor.next() ? [cursorHeaders(cursor).map(({ key }) => key)] : [];
}
