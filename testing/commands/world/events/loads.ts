// The events that judge a cost: a long history of updates, and a consumer that falls behind.
import { minuteMs } from "../machine/clocks.ts";
import { publishAll } from "../parts/mqtt-subscriptions.ts";
import { housekeeping } from "../waiting.ts";
import type { World } from "../world.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

const updateCount = 120;
const updateBytes = 200_000;
/** The newest segment is never compacted, and the one before it may not be yet. */
const historyBytesMax = 12_000_000;
const cleaningCount = 3;

const bufferBytes = 128 * 1024;

async function churn(world: World): Promise<void> {
  const { clocks, machine } = world;
  const update = { topic: "shelf", payload: "x".repeat(updateBytes), retain: true };
  await publishAll(world, "shelf-writer", Array(updateCount).fill(update));
  await clocks.pass(minuteMs);
  for (let cleaning = 0; cleaning < cleaningCount; cleaning++) await housekeeping();
  await machine.site.untilStarted(["mqtt"], () => process.kill(machine.site.pidOf("mqtt"), "SIGKILL"));
  const historyBytes = machine.site.bytesReadBy("mqtt") - machine.site.firstStartBytes.get("mqtt")!;
  if (historyBytes > historyBytesMax)
    world.faults.set("costs", `the MQTT gateway's start reads ${historyBytes} bytes more than its first one`);
}

async function trickle({ faults, machine, step, users }: World): Promise<void> {
  const topic = `trickle-${step}`;
  await users.createTopic(topic);
  const program = machine.bundle(new URL("trickle-process.ts", import.meta.url), "trickle.mjs");
  const { code, output } = await machine.node([
    "--expose-gc",
    program,
    topic,
    JSON.stringify(users.loginOf("app")),
    `${bufferBytes}`,
  ]);
  if (code !== 0) throw new Error(`the slow consumer has ended with ${code}: ${output}`);
  const heldBytes = Number(/^held (\S+)/m.exec(output)![1]);
  if (heldBytes > 2 * bufferBytes)
    faults.set("costs", `a consumer with bufferBytes of ${bufferBytes} holds ${heldBytes} bytes`);
  await using admin = users.admin();
  await admin.deleteTopic(topic);
}

export const loadEvents: readonly WorldEvent[] = [
  fixedEvent("churn", "a retained MQTT message is updated often, and the gateway starts again", churn),
  fixedEvent("trickle", "a consumer falls behind on small records", trickle),
];
