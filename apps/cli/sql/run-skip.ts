// `blum sql skip`: shows the Kafka record at which a job fails, and has the job skip it.
import { describeJobFailure, listJobs, skipJobRecord } from "@blumfeld/sql/client";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { gatewayOf } from "./gateway-address.ts";

interface SkipFlags extends ConnectionFlags {
  readonly gateway?: string;
  readonly yes?: boolean;
}

export async function runSkip(io: CliIo, name: string, flags: SkipFlags): Promise<void> {
  const gateway = await gatewayOf(io, flags);
  const named = (await listJobs(gateway)).filter((each) => each.jid === name || each.name === name);
  const { jid: job } = named.findLast(({ error }) => error) ?? named.at(-1) ?? {};
  if (job === undefined) throw new CliFailure(`there is no job ${plainText(name)}`, "blum sql jobs lists them");
  const { error, "failed-record": failedRecord } = await describeJobFailure(gateway, job);
  if (!failedRecord)
    throw new CliFailure(
      `${job} does not fail at a Kafka record, or it belongs to another user`,
      "blum sql jobs shows its last error",
    );
  const { key, position, value } = failedRecord;
  const lines = Object.entries({ job, record: position, key, value, error }).flatMap(([label, text]) =>
    text === undefined ? [] : `${label.padEnd(6)}  ${plainText(String(text))}\n`,
  );
  if (flags.json !== true) io.out(`${lines.join("")}\n`);
  const isSkipped = flags.yes === true;
  if (isSkipped) await skipJobRecord(gateway, job, position);
  report(io, flags, { job, error, failedRecord, isSkipped }, () =>
    isSkipped
      ? `${job} skips this record, and continues.\n`
      : "Nothing was changed. Add --yes to skip this record. In a join, the bad value may be in the row that it met.\n",
  );
}
