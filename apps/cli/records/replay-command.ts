// `blum topic replay`: sends dead letters back to the topics where they failed. Those that were sent back before are left out.

import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { type CliIo, report } from "@blumfeld/terminal/io";
import type { Command } from "commander";

interface ReplayFlags extends ConnectionFlags {
  readonly to?: string;
}

export function addReplayCommand(topic: Command, io: CliIo): void {
  withConnection(
    topic
      .command("replay")
      .description("Send dead letters back to the topics where they failed.")
      .argument("<topic>", "the topic with the dead letters"),
  )
    .option("--to <topic,…>", "only to these topics; a dead letter can name any topic")
    .action((name: string, flags: ReplayFlags) => replay(io, name, flags));
}

async function replay(io: CliIo, deadLetter: string, flags: ReplayFlags): Promise<void> {
  const { replayDeadLetters } = await import("@blumfeld/client");
  const topics = flags.to?.split(",");
  const { sent, skipped } = await replayDeadLetters({ ...(await clientOptionsOf(io, flags)), deadLetter, topics });
  report(io, flags, { topic: deadLetter, sent, skipped }, () => {
    const rest = skipped === 0 ? "" : `, ${skipped} skipped: they do not name their topic, or it is not allowed`;
    return `${sent} dead letters were sent back${rest}\n`;
  });
}
