// The ways in which the generated programs read, each written as the manual shows it.
import {
  type FailureDecision,
  type Message,
  type RunContext,
  type RunMessages,
  type Transaction,
  TransactionError,
} from "@blumfeld/client";
import type { Member } from "./member.ts";
import type { Way } from "./plan.ts";

/** Processes a list of messages, such as a batch. Returns false if the program has given up because of its signal. */
async function processAll(
  member: Member,
  messages: readonly Message[],
  context?: RunContext,
  transaction?: Pick<Transaction, "send">,
): Promise<boolean> {
  if (messages.length === 0) return true;
  for (const message of messages) if (!(await member.process(message, context, transaction))) return false;
  await member.meddle(messages.at(-1)!);
  return true;
}

function handedOut(member: Member, messages: Iterable<Message>): Message[] {
  const list = [...messages];
  for (const message of list) member.onHandedOut(message);
  return list;
}

function commonOptions(member: Member) {
  const { world } = member.parts.clients;
  const onError = (): FailureDecision => world.pick<FailureDecision>(["stop", "retry", { retryAfterMs: 200 }])!;
  return { signal: member.signal, onError };
}

function runMessages(member: Member, orderBy: RunMessages["orderBy"]): Promise<void> {
  return member.consumer.run({
    ...commonOptions(member),
    orderBy,
    concurrency: member.parts.clients.world.pick([1, 3, 6]),
    eachMessage: (message, context) => processAll(member, handedOut(member, [message]), context),
  });
}

async function poll(member: Member): Promise<Message[]> {
  const messages = handedOut(member, await member.consumer.poll(member.parts.clients.world.pick([0, 50, 400])!));
  if (messages.length === 0) await member.sleep(100);
  return messages;
}

export const readers: Readonly<Record<Way, (member: Member) => Promise<void>>> = {
  async loop(member) {
    for await (const message of member.consumer.messages({ signal: member.signal }))
      await processAll(member, handedOut(member, [message]));
  },

  async batches(member) {
    for await (const batch of member.consumer.batches({ signal: member.signal }))
      await processAll(member, handedOut(member, batch));
  },

  async poll(member) {
    while (!member.isStopped) await processAll(member, await poll(member));
  },

  run: (member) => runMessages(member, "partition"),
  "run by key": (member) => runMessages(member, "key"),
  "run without order": (member) => runMessages(member, "none"),

  "run with batches": (member) =>
    member.consumer.run({
      ...commonOptions(member),
      concurrency: member.parts.clients.world.pick([1, 3]),
      eachBatch: (batch, context) => processAll(member, handedOut(member, batch), context),
    }),

  async "transactions after poll"(member) {
    const { consumer, producer } = member;
    while (!member.isStopped) {
      const messages = await poll(member);
      if (messages.length === 0) continue;
      try {
        await producer.transaction(async (transaction) => {
          await processAll(member, messages, undefined, transaction);
          await transaction.sendOffsets(consumer.positions(), consumer.groupMetadata());
        });
      } catch (error) {
        if (error instanceof TransactionError && error.fate === "fatal") throw error;
        await consumer.seekToCommitted();
      }
    }
  },

  "transactions in a handler": (member) =>
    member.consumer.run({
      signal: member.signal,
      eachBatch: async (batch, context) => {
        const { consumer, producer } = member;
        const messages = handedOut(member, batch);
        await producer.transaction(async (transaction) => {
          await processAll(member, messages, context, transaction);
          context.signal.throwIfAborted();
          await transaction.sendOffsets(consumer.positions(), consumer.groupMetadata());
        });
      },
    }),

  "run with a transaction": (member) =>
    member.consumer.run({
      ...commonOptions(member),
      transaction: member.producer,
      eachBatch: (batch, context) => processAll(member, handedOut(member, batch), context, context.transaction),
    }),
};
