// Work that is at-least-once only because that was its release's default must keep that mode, whatever the default is
// now. Its output's log shows the mode, because exactly-once work writes in transactions.
import { Producer } from "@blumfeld/client";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";
import type { Work } from "./work.ts";

async function compare(site: Site, work: Work, round: number): Promise<string[]> {
  const [log] = await site.admin.readLogs([{ topic: work.output, partition: 0, offset: 0 }]);
  if (log!.error !== null) throw log!.error;
  if (log!.batches.length === 0) return [`${work.output} is empty`];
  if (log!.batches.some(({ view }) => view.isTransactional)) return [`${work.output} is written in transactions`];
  const found = (await work.read?.(site)) ?? (await site.recordsOf(work.output)).map(({ value }) => `${value}`);
  return differencesOf(work.results[round]!, found);
}

export const keepsItsMode = (work: Work): Stored => ({
  name: work.name,
  async fill(site) {
    await work.create(site);
    await work.feed(site, 0);
    const wrong = await compare(site, work, 0);
    if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
    return [...work.results[0]];
  },
  async resume(site) {
    await work.start(site);
    await work.feed(site, 1);
    return compare(site, work, 1);
  },
  async damage(site) {
    await using producer = new Producer({
      bootstrapServers: site.nodes.bootstrapServers,
      transactionalId: work.output,
    });
    await producer.initTransactions();
    const transaction = producer.beginTransaction();
    await transaction.send({ topic: work.output, key: "other", value: null });
    await transaction.commit();
    return [/is written in transactions/];
  },
});
