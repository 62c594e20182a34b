// Lets a tool work on many groups side by side, and still print their output one after another.
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import type { CliIo } from "@blumfeld/terminal/io";

/** After a failure, prints what the items have written, and then rejects with the error of the earliest item. */
export async function printInOrder<Item>(
  io: CliIo,
  items: readonly Item[],
  work: (io: CliIo, item: Item) => Promise<void>,
): Promise<void> {
  const written = items.map(() => [] as (readonly ["out" | "error", string])[]);
  const run = ([at, item]: [number, Item]): Promise<void> => {
    const writer = (stream: "out" | "error") => (text: string) => void written[at]!.push([stream, text]);
    return work({ ...io, out: writer("out"), error: writer("error") }, item);
  };
  try {
    await sideBySide(items.entries(), run, pipelinedCalls);
  } finally {
    for (const [stream, text] of written.flat()) io[stream](text);
  }
}
