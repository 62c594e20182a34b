// `blum doctor`: checks a cluster and says for each finding what to do next.

import type { Admin } from "@blumfeld/client";
import { type Finding, problem } from "@blumfeld/core/base/findings";
import { TcpNetwork } from "@blumfeld/host/transport";
import { checkAnyBrokerResponds } from "@blumfeld/operations/doctor/brokers";
import { SeenCertificates } from "@blumfeld/operations/doctor/certificates";
import { checkCluster } from "@blumfeld/operations/doctor/check-cluster";
import { checkStartingNodes } from "@blumfeld/operations/doctor/connections";
import { checkProcesses } from "@blumfeld/operations/doctor/processes";
import { bootstrapOf, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { findingLine, type SampleFlags, withSample } from "../diagnosis/sample-output.ts";
import { checkWork } from "../diagnosis/work-findings.ts";
import { workerFacts } from "../diagnosis/worker-facts.ts";
import { type NoticeFlags, withNoticeServices } from "../notices/notice-services.ts";

const examples = `
Examples:
  blum doctor
  blum doctor --bootstrap kafka.example:9092 --command-config admin.properties
  blum doctor --metrics 127.0.0.1:9400       open files and event loops too, which only a broker's metrics tell
  blum doctor --gateway http://sql1:8084     the notices of SQL jobs too; workers and ksqlDB are found by their groups

Exit code ${exitCode.failed} where there is a problem. Works with any Kafka cluster; nothing is changed.`;

interface DoctorFlags extends SampleFlags, NoticeFlags {
  readonly metrics?: string;
}

export function createDoctorCommand(io: CliIo): Command {
  const doctor = new Command("doctor").description("Check a cluster for problems, and show what to do about them.");
  return withNoticeServices(withConnection(doctor))
    .option("--metrics <host:port,…>", "the brokers' metrics pages, for what the protocol does not tell")
    .option("--sample <seconds>", "how long to watch the groups that are behind, if there are any", "6")
    .addHelpText("after", examples)
    .action((flags: DoctorFlags) => examine(io, flags));
}

/** The metrics pages that --metrics names, or in a node's container the page of that node. */
async function metricsPagesOf(io: CliIo, { metrics }: DoctorFlags): Promise<readonly string[]> {
  if (metrics !== undefined) return metrics.split(",");
  if (io.environment.BLUM_PUBLISHED_PORTS === undefined) return [];
  const { imageRoleIn, roleNameIn } = await import("../image/image-roles.ts");
  return roleNameIn(io.environment) === "broker" ? [imageRoleIn(io.environment).healthUrl] : [];
}

async function examine(io: CliIo, flags: DoctorFlags): Promise<void> {
  const certificates = new SeenCertificates();
  const starting = await checkStartingNodes(await metricsPagesOf(io, flags));
  // The container's own node has no quorum, so a request to it would only run into the timeout.
  if (starting.length > 0 && flags.metrics === undefined && flags.bootstrap === undefined)
    return show(io, flags, { findings: starting, outputs: [] });
  const check = async (admin: Admin) => {
    const silent = await checkAnyBrokerResponds(admin, bootstrapOf(io, flags));
    if (silent.length > 0) return { findings: [...silent, ...certificates.findings(Date.now())], outputs: [] };
    const asking = workerFacts(io, flags, admin);
    const serviceTopics = async () => (await asking).topics;
    const [workers, work, ofCluster] = await Promise.all([
      asking,
      checkWork(io, flags, admin),
      withSample(io, flags, (options) =>
        checkCluster(admin, bootstrapOf(io, flags), { ...options, auditsBucket: true, serviceTopics }),
      ),
    ]);
    const findings = [
      ...ofCluster,
      ...certificates.findings(Date.now()),
      ...workers.findings,
      ...work.findings,
      ...(flags.metrics === undefined ? [] : await checkProcesses(flags.metrics.split(","))),
    ];
    return { findings, outputs: work.outputs };
  };
  const ports = { network: certificates.observe(new TcpNetwork()) };
  const checked = await withAdmin(io, flags, check, { ports }).catch((error: unknown) => {
    if (starting.length === 0 || !(error instanceof Error)) throw error;
    return {
      findings: [problem("cluster", `could not be checked: ${error.message}`, "let its nodes start")],
      outputs: [],
    };
  });
  show(io, flags, { findings: [...starting, ...checked.findings], outputs: checked.outputs });
}

function show(
  io: CliIo,
  flags: DoctorFlags,
  result: { readonly findings: readonly Finding[]; readonly outputs: unknown },
): void {
  const { findings } = result;
  report(io, flags, result, () => findings.map(findingLine).join(""));
  if (findings.some(({ level }) => level === "problem")) process.exitCode = exitCode.failed;
}
