// Runs a worker with the client of the site's build, until it has nothing left to do.
import * as current from "@blumfeld/client";
import { projectDir } from "../../compat/runner/cache.ts";
import { untilCommitted } from "../platform/offsets.ts";
import type { Site } from "../platform/site.ts";
import { clientOf } from "../release.ts";

/** The current client is part of this program, which saves loading it a second time. */
export const clientOn = async ({ build }: Site): Promise<typeof current> =>
  build === projectDir ? current : clientOf(build);

/** `run` must have a dead-letter topic. The worker ends when it has committed the topic and its replayed letters. */
export async function work(
  site: Site,
  groupId: string,
  topic: string,
  run: (consumer: current.Consumer) => Promise<unknown>,
): Promise<void> {
  const { Consumer } = await clientOn(site);
  const consumer = new Consumer({
    bootstrapServers: site.nodes.bootstrapServers,
    groupId,
    isolationLevel: "read_committed",
    autoOffsetReset: "earliest",
    autoCommitIntervalMs: 100,
  });
  consumer.subscribe([topic]);
  const untilDone = async (): Promise<void> => {
    await untilCommitted(site, groupId, topic);
    const redelivery = `${groupId}-blumfeld-redelivery`;
    if ((await site.recordsOf(redelivery)).length > 0) await untilCommitted(site, groupId, redelivery);
  };
  const running = run(consumer);
  try {
    await Promise.race([running, untilDone()]);
  } finally {
    await consumer.close();
  }
  await running;
}
