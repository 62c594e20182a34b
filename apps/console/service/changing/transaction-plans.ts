// The plan that aborts an open transaction: through its coordinator if it has an id, and in one partition if it hangs.
import type { Admin } from "@blumfeld/client";
import type { Place } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { topicIds } from "./outdated.ts";
import {
  countText,
  info,
  loss,
  one,
  type Planned,
  type Planner,
  refusal,
  regretMs,
  sheet,
  warning,
} from "./planned.ts";

const options = { timeoutMs: 15_000 };
const done = "The transaction is aborted.";
const effects = [
  loss("The records of this transaction are never seen by readers of committed records."),
  info("Readers that wait behind it continue."),
];

export const planAbort: Planner<"transaction.abort"> = ({ view }, { at, id }) => {
  if (typeof id === "string" && at === undefined) return abortById(view.admin, id);
  if (at != null && id === undefined) return abortAt(view.admin, at);
  throw badRequest("name either a transactional id, or a partition and the first offset of the transaction");
};

async function abortById(admin: Admin, id: string): Promise<Planned> {
  const { error, partitions, producerEpoch, producerId, startMs, state } = await admin.describeTransaction(id, options);
  if (error !== null) throw error;
  const topics = [...new Set(partitions.map(({ topic }) => topic))].sort();
  const isOpen = state === "Ongoing";
  return {
    sheet: sheet(`Abort the transaction of ${id}`, {
      effects: isOpen
        ? [
            ...effects,
            warning("Its producer is fenced: its next write or commit fails, and it has to be started again."),
            info(`It has written to ${countText(topics.length, "topic")}: ${topics.join(", ")}.`),
          ]
        : [],
      commands: isOpen ? [blum("transaction", "abort", id)] : [],
      delayMs: regretMs,
      refused: isOpen ? [] : [refusal(badRequest(`${id} has no open transaction; its state is ${state}`))],
    }),
    // The producer may commit this transaction and begin the next one.
    facts: [producerId, producerEpoch, startMs],
    apply: () => one(id, () => admin.fenceProducer(id, options), done),
  };
}

async function abortAt(admin: Admin, at: Place & { readonly offset: number }): Promise<Planned> {
  const { offset, partition, topic } = at;
  const name = `${topic}-${partition}`;
  const producers = await admin.describeProducers({ topic, partition }, options);
  const isOpen = producers.some(({ transactionStartOffset }) => transactionStartOffset === offset);
  return {
    sheet: sheet(`Abort the transaction at ${name}`, {
      effects: [...effects, warning("Only this partition is changed. If the producer still runs, stop it first.")],
      commands: [blum("transaction", "abort", "--topic", topic, "--partition", partition, "--start-offset", offset)],
      delayMs: regretMs,
      refused: isOpen ? [] : [refusal(badRequest(`${name} has no open transaction that begins at offset ${offset}`))],
    }),
    facts: await topicIds(admin, [topic]),
    apply: () => one(name, () => admin.abortTransaction({ topic, partition }, offset, options), done),
  };
}
