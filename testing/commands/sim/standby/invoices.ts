// An exactly-once program: for each order of partition 0, one transaction writes an invoice to every partition of its
// topic, and commits the order's offset. So in any correct copy, each partition has as many invoices as that offset says.
import { Admin, Producer } from "@blumfeld/client";
import type { ClusterProcess } from "../cluster/cluster-node.ts";
import type { Site, Sites } from "./sites.ts";

export const invoices = "invoices";
export const invoicePartitions = [0, 1, 2];
const group = "invoicing";

async function committedOffset(admin: Admin, input: string): Promise<number> {
  const offsets = await admin.listGroupOffsets(group);
  return offsets.find(({ topic }) => topic === input)?.offset ?? 0;
}

export async function writeInvoices(
  sites: Sites,
  process: ClusterProcess,
  input: string,
  isFinishing: () => boolean,
): Promise<void> {
  const options = sites.optionsOf(sites.east, process);
  const admin = new Admin(options);
  const producer = new Producer({ ...options, transactionalId: group, transactionTimeoutMs: 8_000 });
  await producer.initTransactions();
  let offset = await committedOffset(admin, input);
  while (!isFinishing()) {
    await sites.sleep(sites.world.between(0, 200), process);
    const [end] = await admin.listOffsets([{ topic: input, partition: 0, spec: "latest" }]);
    if (offset >= (end?.offset ?? 0)) continue;
    const transaction = producer.beginTransaction();
    const value = String(offset++);
    await Promise.all(invoicePartitions.map((partition) => transaction.send({ topic: invoices, partition, value })));
    await transaction.sendOffsets([{ topic: input, partition: 0, offset }], {
      groupId: group,
      generation: -1,
      memberId: "",
      groupInstanceId: null,
    });
    await transaction.commit();
  }
}

/** Returns how the invoices differ from the group's offset, or null. Restored topics have a suffix. */
export async function judgeInvoices(sites: Sites, site: Site, input: string, suffix = ""): Promise<string | null> {
  const admin = new Admin(sites.optionsOf(site));
  const offset = await committedOffset(admin, input + suffix);
  await admin.close();
  const records = await sites.read(site, invoices + suffix, "read_committed");
  const expected = Array.from({ length: offset }, (_, index) => index).join();
  for (const partition of invoicePartitions) {
    const found = records.filter((record) => record.partition === partition).map(({ value }) => value);
    if (found.join() !== expected)
      return `the offset is ${offset}, but ${invoices + suffix}-${partition} has [${found}]`;
  }
  return null;
}
