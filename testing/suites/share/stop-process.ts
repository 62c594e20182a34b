// Closes a broker, in a process of its own, while a share group's state is being initialized. With `blocked` the initialization fails again and again, because
// the state topic needs more replicas than there are brokers. It must then end by itself, and prints how long it has
// waited for timers.
import { randomUUID } from "node:crypto";
import { writeSync } from "node:fs";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { startBroker } from "blumfeld";
import { WireConnection } from "../../support/wire/index.ts";
import { createTopic } from "../hostile/victim.ts";
import { shareProperties } from "./share-member.ts";

// The wait is counted in the timers' delays, so it does not depend on the machine's speed. It leaves out timers that
// were set earlier and fire during `close`, but a long timer does nothing then: `close` never ends if it needs one.
const longMs = Number(process.argv[3]);
let phase: "running" | "closing" | "closed" = "running";
let waitedMs = 0;
const realTimeout = setTimeout;
globalThis.setTimeout = ((callback: () => void, delayMs = 0) => {
  const setIn = phase;
  const dueMs = waitedMs + delayMs;
  return realTimeout(() => {
    if (setIn !== "running" || phase === "closed") waitedMs = Math.max(waitedMs, dueMs);
    if (phase !== "closing" || delayMs < longMs) callback();
  }, delayMs);
}) as typeof setTimeout;
process.on("exit", () => writeSync(1, `${phase} ${waitedMs}\n`));

const isBlocked = process.argv[2] === "blocked";
const factor = "share.coordinator.state.topic.replication.factor";
const broker = await startBroker({
  storage: "memory",
  port: 0,
  properties: { ...shareProperties, ...(isBlocked ? { [factor]: 3 } : {}) },
});
const connection = await WireConnection.open(broker.port);
await createTopic(connection, "jobs", {}, 20);
const join = { groupId: "jobs", memberId: randomUUID(), memberEpoch: 0, subscribedTopicNames: ["jobs"] };
for (;;) {
  await connection.ask(ApiKey.FindCoordinator, 6, { key: "", keyType: 0, coordinatorKeys: ["jobs"] });
  const { errorCode } = await connection.ask(ApiKey.ShareGroupHeartbeat, 1, join);
  if (errorCode === ErrorCode.NONE) break;
  await new Promise((wake) => setTimeout(wake, 20));
}
// Wait until the initialization of the share group's state has failed a few times.
if (isBlocked) await new Promise((wake) => setTimeout(wake, 500));
connection.destroy();
phase = "closing";
await broker.close();
phase = "closed";
