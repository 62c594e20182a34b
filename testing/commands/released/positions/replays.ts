// What replays store: their positions, for all groups and for one, and the letters in a redelivery topic. The current
// build must send only the letter that still waits, and each group must get each letter once.
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";
import { work } from "./worker.ts";

const topic = "payments";
const deadLetter = "payments-dead";
const groups = ["billing", "mail"];

/** Sends a message, and lets each group work. Returns what the handlers have completed. */
async function deliver(site: Site, key: string, outcome: "fails" | "succeeds"): Promise<string[]> {
  await site.producer.send({ topic, key, value: "paid" });
  const handled: string[] = [];
  for (const group of groups)
    await work(site, group, topic, (consumer) =>
      consumer.run({
        retry: { attempts: 1, deadLetter },
        eachMessage(message) {
          if (outcome === "fails" && message.keyText() === key) throw new Error("this failure is part of the check");
          handled.push(`${group} has handled ${message.keyText()} of ${message.topic}`);
        },
      }),
    );
  return handled;
}

async function waitingLetters(site: Site): Promise<string[]> {
  type Letter = Readonly<Record<"group" | "key" | "error", string>>;
  const { letters } = await site.blumJson<{ letters: Letter[] }>("topic", "dead-letters", deadLetter);
  return letters.map(({ error, group, key }) => `letter ${key} of ${group}: ${error}`);
}

export const storedReplays: Stored = {
  name: "replays",
  async fill(site) {
    await site.createTopics([topic]);
    await deliver(site, "first", "fails");
    await site.blum("topic", "replay", deadLetter);
    await deliver(site, "second", "fails");
    await site.blum("topic", "replay", deadLetter, "--group", "billing");
    return waitingLetters(site);
  },
  async resume(site, before) {
    const wrong = differencesOf(before, await waitingLetters(site));
    await site.blum("topic", "replay", deadLetter);
    const right = groups.flatMap((group) =>
      ["second", "third"].map((key) => `${group} has handled ${key} of ${topic}`),
    );
    return [...wrong, ...differencesOf(right, await deliver(site, "third", "succeeds"))];
  },
  async damage(site) {
    await site.admin.deleteGroups([`${deadLetter}.replay`, `${deadLetter}.replay.of.billing`]);
    return [/now: +letter first of mail/, /now: +billing has handled second/];
  },
};
