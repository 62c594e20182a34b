// Runs three node processes with idempotent producers, a group, a compacted topic, and copiers, which copy records to
// another topic in transactions. Kills, pauses and cuts off nodes, and fills, wipes and damages their disks. The exit code is 0
// only if no record is lost, repeated or reordered, no deleted key is back, every copy is exact, no copier was fenced
// without being replaced, and all replicas are equal.

import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readCommandLine } from "../../support/command-line.ts";
import { bucketByDefault, startSlowBucket } from "../compat/bucket/slow-bucket.ts";
import { type FaultKind, faultKinds, needsSmallDisks } from "./faults.ts";
import { shortTimeouts } from "./nodes.ts";
import { type ChaosOutcome, type ChaosProgress, ChaosRun } from "./run.ts";
import { hasMountNamespaces, isInMountNamespace, runInMountNamespace } from "./small-disks.ts";

const usage = `npm run check -- chaos
  --minutes N        (default 3)
  --faults KIND,…    of ${faultKinds.join(", ")}; default: all
  --directory DIR    the nodes' data and logs stay there
  --bucket           all topics replicate through an S3 server behind a proxy that delays
  --defaults         the brokers have their default timeouts instead of short ones
  --seed N
`;

const barWidth = 30;
const diskBytes = { base: 128 * 2 ** 20, perMinute: 24 * 2 ** 20 };

function progressLine({ confirmed, faults, phase, share }: ChaosProgress): string {
  const filled = Math.round(Math.min(1, share) * barWidth);
  const bar = `${"█".repeat(filled)}${"░".repeat(barWidth - filled)}`;
  return `${phase.padEnd(5)} ${bar} ${confirmed.toLocaleString("en-US")} records confirmed, ${faults} faults`;
}

function report(outcome: ChaosOutcome, seed: number): [string, boolean] {
  const { confirmed, copies, failures, fencedAlone, log, story, unequal, wrongKeys } = outcome;
  const isClean =
    log.lost + log.repeated + log.reordered + log.unread === 0 &&
    copies.isExact &&
    unequal.length + wrongKeys.length === 0 &&
    fencedAlone.length === 0 &&
    log.recordCount >= confirmed &&
    !failures.some((failure) => failure.startsWith("producer") || failure.startsWith("reader"));
  const lines = [
    ...story.map((line) => `  ${line}`),
    ...failures.map((line) => `said: ${line}`),
    ...fencedAlone,
    ...log.findings.map((line) => `  ${line}`),
    ...copies.findings.map((line) => `  copies: ${line}`),
    ...wrongKeys.map((line) => `  accounts: ${line}`),
    ...unequal.map((line) => `  ${line}`),
    `${isClean ? "CLEAN" : "NOT CLEAN"}: ${confirmed.toLocaleString("en-US")} records confirmed, ${log.lost} lost, ` +
      `${log.repeated} repeated, ${log.reordered} reordered, ${log.unread} never read by the group; ` +
      `${copies.recordCount.toLocaleString("en-US")} copies, ${copies.isExact ? "exact" : `${copies.missing} missing, ${copies.repeated} repeated, ${copies.disordered} out of order`}; ` +
      `${unequal.length === 0 ? "replicas equal" : `${unequal.length} replicas differ`}; ${story.length} faults, seed ${seed}`,
  ];
  return [lines.join("\n"), isClean];
}

async function main(): Promise<number> {
  const { values } = readCommandLine(usage, {
    options: {
      minutes: { type: "string", default: "3" },
      seed: { type: "string", default: String(Date.now() % 1_000_000) },
      faults: { type: "string", default: faultKinds.join(",") },
      bucket: { type: "boolean", default: false },
      defaults: { type: "boolean", default: false },
      directory: { type: "string" },
    },
  });
  const minutes = Number(values.minutes);
  const seed = Number(values.seed);
  if (!(minutes > 0)) throw new Error(`--minutes ${values.minutes}: a number above 0 is wanted`);
  if (!Number.isSafeInteger(seed)) throw new Error(`--seed ${values.seed}: an integer is wanted`);
  const kinds = values.faults.split(",").map((name): FaultKind => {
    const kind = faultKinds.find((one) => one === name);
    if (kind === undefined) throw new Error(`--faults ${name}: one of ${faultKinds.join(", ")} is wanted`);
    return kind;
  });
  const hasSmallDisks = kinds.some(needsSmallDisks);
  if (hasSmallDisks && !isInMountNamespace()) {
    if (hasMountNamespaces()) return runInMountNamespace();
    const others = kinds.filter((kind) => !needsSmallDisks(kind));
    throw new Error(`Full disks need Linux with user namespaces and unshare. Without them, use --faults ${others}`);
  }
  let lastMs = 0;
  await using bucket = values.bucket ? await startSlowBucket() : null;
  const run = new ChaosRun({
    settings: {
      ...(!values.defaults && shortTimeouts),
      ...(bucket !== null && { ...bucket.properties, ...bucketByDefault }),
    },
    diskBytes: hasSmallDisks ? diskBytes.base + Math.ceil(minutes) * diskBytes.perMinute : null,
    minutes,
    seed,
    kinds,
    isKept: values.directory !== undefined,
    directory: values.directory ?? mkdtempSync(join(tmpdir(), "blumfeld-chaos-")),
    onProgress: (progress) => {
      if (process.stderr.isTTY) process.stderr.write(`\r${progressLine(progress)} `);
      else if (performance.now() - lastMs > 10_000) {
        lastMs = performance.now();
        process.stderr.write(`${progressLine(progress)}\n`);
      }
    },
  });
  try {
    const [text, isClean] = report(await run.run(), seed);
    process.stdout.write(`${process.stderr.isTTY ? "\n" : ""}${text}\n`);
    if (bucket !== null) process.stdout.write(`followers read the bucket ${bucket.counts.GET} times\n`);
    return isClean && bucket?.counts.GET !== 0 ? 0 : 1;
  } catch (error) {
    process.stdout.write(
      `${run.story.map((line) => `  ${line}\n`).join("")}NOT CLEAN: ${String(error)}; seed ${seed}\n`,
    );
    return 1;
  }
}

process.exitCode = await main();
// After a failure the clients may still be waiting for the nodes.
process.stdout.write("", () => process.exit());
