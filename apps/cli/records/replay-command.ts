// `blum topic dead-letters` lists the dead letters that were not sent back yet, and `blum topic replay` sends them.

import type { ClientOptions, DeadLetter, ReplayOptions } from "@blumfeld/client";
import { someOf } from "@blumfeld/core/base";
import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textTable } from "@blumfeld/terminal/text-table";
import { type Command, InvalidArgumentError } from "commander";

interface ListFlags extends ConnectionFlags {
  readonly group?: string;
  readonly limit: string;
}

interface ReplayFlags extends ConnectionFlags {
  readonly to?: string;
  readonly group?: string;
  readonly moved?: ReadonlyMap<string, string>;
  readonly allGroups?: boolean;
}

const cellCharactersMax = 80;

export function addReplayCommand(topic: Command, io: CliIo): void {
  const command = (name: string, description: string): Command =>
    withConnection(topic.command(name).description(description).argument("<topic>", "the topic with the dead letters"));
  command("dead-letters", "List the dead letters that have not been replayed.")
    .option("--group <group>", "only those of this group")
    .option("--limit <count>", "list at most so many", "100")
    .action((name: string, flags: ListFlags) => list(io, name, flags));
  command("replay", "Send dead letters again: a worker's to its group alone, and others to their topic.")
    .option("--group <group>", "only those of this group; fails if it cannot get them alone")
    .option("--all-groups", "send them to the topics where they failed, and so to every group there")
    .option("--moved <old=new>", "treat the letters of a topic as those of its successor; may be repeated", addMove)
    .option("--to <topic,…>", "only to these topics; a dead letter can name any topic")
    .action((name: string, flags: ReplayFlags) => replay(io, name, flags));
}

function addMove(text: string, earlier: ReadonlyMap<string, string> | undefined): ReadonlyMap<string, string> {
  const match = /^([\w.-]+)=([\w.-]+)$/.exec(text);
  if (match === null) throw new InvalidArgumentError("Name two topics, as in orders=orders-v2.");
  return new Map(earlier).set(match[1]!, match[2]!);
}

function rowOf({ error, group, message, origin, redeliveryTopic }: DeadLetter) {
  const { offset, partition, timestamp } = message;
  return { partition, offset, timestamp, key: message.keyText(), group, origin, error, redeliveryTopic };
}

async function list(io: CliIo, deadLetter: string, flags: ListFlags): Promise<void> {
  const { listDeadLetters } = await import("@blumfeld/client");
  const limit = parseWhole("--limit", flags.limit, 1);
  const client = await clientOptionsOf(io, flags);
  const letters: ReturnType<typeof rowOf>[] = [];
  let hasMore = false;
  for await (const letter of listDeadLetters({ ...client, deadLetter, failedGroup: flags.group })) {
    hasMore = letters.length === limit;
    if (hasMore) break;
    letters.push(rowOf(letter));
  }
  const brief = (text: string | null): string =>
    text !== null && text.length > cellCharactersMax ? `${text.slice(0, cellCharactersMax)}…` : (text ?? "-");
  report(io, flags, { topic: deadLetter, letters, hasMore }, () => {
    if (letters.length === 0) return `no dead letters are waiting in ${deadLetter}\n`;
    const table = textTable(
      [
        { title: "LETTER", cell: ({ offset, partition }) => `${partition}@${offset}` },
        { title: "GROUP", cell: ({ group }) => brief(group) },
        {
          title: "FROM",
          cell: ({ origin }) => (origin ? `${origin.topic}-${origin.partition}@${origin.offset}` : "-"),
        },
        { title: "KEY", cell: ({ key }) => brief(key) },
        { title: "REPLAY TO", cell: ({ redeliveryTopic }) => (redeliveryTopic === null ? "all groups" : "its group") },
        { title: "ERROR", cell: ({ error }) => brief(error) },
      ],
      letters,
    );
    return hasMore ? `${table}more are waiting; raise --limit to see them\n` : table;
  });
}

/** The producer would create a misspelt topic, and the letters would count as sent. */
async function checkSuccessors(client: ClientOptions, topics: readonly string[]): Promise<void> {
  const { Admin } = await import("@blumfeld/client");
  await using admin = new Admin(client);
  for (const { error } of await admin.describeTopics(topics)) if (error !== null) throw error;
}

/**
 * Whether the group is known, from the cluster or from a waiting letter. Throws if it is not while other letters wait,
 * because its name is then probably misspelt.
 */
async function isKnownGroup(client: ClientOptions, deadLetter: string, name: string): Promise<boolean> {
  const { Admin, listDeadLetters } = await import("@blumfeld/client");
  await using admin = new Admin(client);
  if ((await admin.listGroups()).some(({ groupId }) => groupId === name)) return true;
  for await (const _ of listDeadLetters({ ...client, deadLetter, failedGroup: name })) return true;
  const others = new Set<string>();
  for await (const { group } of listDeadLetters({ ...client, deadLetter })) if (group !== null) others.add(group);
  if (others.size === 0) return false;
  throw new CliFailure(
    `there is no group ${name}, and no letter in ${deadLetter} is from it`,
    `name one of those whose letters are waiting: ${someOf([...others])}`,
  );
}

async function replay(io: CliIo, deadLetter: string, flags: ReplayFlags): Promise<void> {
  const { replayDeadLetters } = await import("@blumfeld/client");
  const client = await clientOptionsOf(io, flags);
  if (flags.moved !== undefined) await checkSuccessors(client, [...new Set(flags.moved.values())]);
  const otherGroups = new Set<string>();
  const alone = flags.group === undefined ? "auto" : "group";
  const isKnown = flags.group === undefined || (await isKnownGroup(client, deadLetter, flags.group));
  // The replay finishes its batch and frees its lock. A second signal ends the process.
  const stop = new AbortController();
  const forgetSignals = io.onStopSignal(() => (stop.signal.aborted ? io.exit(exitCode.interrupted) : stop.abort()));
  let sentCount = 0;
  const options: ReplayOptions = {
    ...client,
    deadLetter,
    signal: stop.signal,
    onProgress(progress) {
      sentCount = progress.sent;
    },
    topics: flags.to?.split(","),
    failedGroup: flags.group,
    audience: flags.allGroups === true ? "topic" : alone,
    to: (_, { topic }) => flags.moved?.get(topic) ?? topic,
    onPossibleRepeats: (warning) => io.error(`warning: ${plainText(warning)}\n`),
    onWait: (warning) => io.error(`${plainText(warning)}\n`),
    onOtherGroups(topic, groups) {
      for (const group of groups) otherGroups.add(group);
      io.error(`warning: these groups also read ${topic}, and get the records too: ${plainText(groups.join(", "))}\n`);
      io.error("A worker with retry.redelivery set to true gets its future dead letters alone.\n");
    },
  };
  const { sent, skipped } = await (isKnown ? replayDeadLetters(options) : Promise.resolve({ sent: 0, skipped: 0 }))
    .catch((error: unknown) => {
      if (error !== stop.signal.reason) throw error;
      const stopped = `stopped after ${sentCount} dead letters were sent back`;
      throw new CliFailure(stopped, "run the command again to send the others", exitCode.interrupted);
    })
    .finally(forgetSignals);
  report(io, flags, { topic: deadLetter, sent, skipped, otherGroups: [...otherGroups] }, () => {
    const rest = skipped === 0 ? "" : `, ${skipped} skipped: they do not name their topic, or it is not allowed`;
    return `${sent} dead letters were sent back${rest}\n`;
  });
}
