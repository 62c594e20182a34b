// The doctor's check of notices and of failed work. It finds the cluster's Connect workers and ksqlDB servers by their groups.

import type { Admin } from "@blumfeld/client";
import { decodeWorkerState } from "@blumfeld/connect/client";
import { someOf } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { ApiKey } from "@blumfeld/core/protocol";
import { hintWord } from "@blumfeld/host/system";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import { dismissCommand, headOf, named } from "../base/notice-text.ts";
import { type Holder, holderKinds, type NoticeService, type NoticeSurvey, serviceOfHolder } from "./notice-services.ts";

const check = "notices";
const groupsMax = 20;
const noticesShownMax = 5;
const briefly = { timeoutMs: 5000 };

export function noticeFindings({ answered, failures, holders }: NoticeSurvey): Finding[] {
  const findings = [...holders.flatMap(findingsOf), ...failureFindings(holders)];
  for (const { message, service } of failures)
    findings.push(
      warning(
        check,
        `the notices of ${service.url} are unknown: ${message}`,
        `name an address that you can reach, and may use, with --${calledServices[serviceOfHolder[service.kind]].flag}`,
      ),
    );
  if (findings.length > 0 || answered.length === 0) return findings;
  return [ok(check, `none of ${holders.length} connectors, jobs and queries has failed or has a notice`)];
}

const failureSteps = {
  connector: "`blum connector status NAME` says why",
  job: "`blum sql jobs` says why",
  query: `\`blum ksql ${hintWord("EXPLAIN ID")}\` says why`,
} as const;

/** A failed job stays in the gateway's list after it was given up, so it is only a warning. */
function failureFindings(holders: readonly Holder[]): Finding[] {
  return holderKinds.flatMap((kind) => {
    const names = holders.filter((one) => one.kind === kind && one.hasFailed).map(({ name, title }) => title ?? name);
    if (names.length === 0) return [];
    const text = `${names.length === 1 ? `a ${kind} has` : `${names.length} of the ${kind.replace(/y$/, "ie")}s have`} failed: ${someOf(names, 5)}`;
    return [(kind === "job" ? warning : problem)("failures", text, failureSteps[kind])];
  });
}

/** Those about missing data come first, so that they are never among the ones left out. */
function findingsOf({ kind, name, notices }: Holder): Finding[] {
  const all = named(name, notices).sort(
    (one, other) => Number(other.kind !== "doubtful") - Number(one.kind !== "doubtful"),
  );
  const findings = all.slice(0, noticesShownMax).map((notice) => {
    const dismiss = dismissCommand(notice);
    const steps = [
      notice.repair && `\`${notice.repair}\` repairs it`,
      dismiss && `\`${dismiss}\` dismisses the notice`,
    ];
    const nextStep = steps.filter(Boolean).join("; ") || "the notice ends with its cause";
    return (notice.kind !== "doubtful" ? problem : warning)(
      check,
      `${kind} ${headOf(notice)}: ${notice.text}`,
      nextStep,
    );
  });
  const moreCount = all.length - findings.length;
  if (moreCount === 0) return findings;
  return [...findings, warning(check, `${kind} ${name} has ${moreCount} more notices`, "`blum notice list` shows all")];
}

/** One address for each group of workers or servers. Any of its members answers for all. */
export async function servicesIn(admin: Admin): Promise<NoticeService[]> {
  const groups = (await admin.listGroups(briefly)).filter(({ protocolType }) =>
    /^(connect|blumfeld-ksql)$/.test(protocolType),
  );
  if (groups.length === 0) return [];
  const described = await admin.describeGroups(
    groups.slice(0, groupsMax).map(({ groupId }) => groupId),
    briefly,
  );
  const services = described.map(
    async ({ coordinatorId: nodeId, error, groupId, members }): Promise<NoticeService[]> => {
      if (error !== null) throw error;
      if (members.length === 0) return [];
      const [group] = (await admin.request({ nodeId }, ApiKey.DescribeGroups, { groups: [groupId] }, briefly)).groups;
      const metadata = Buffer.from(group?.members[0]?.memberMetadata ?? []);
      if (metadata.length === 0) throw new Error(`the group ${groupId} is rebalancing`);
      return group!.protocolType === "connect"
        ? [{ kind: "connector", url: decodeWorkerState(metadata).url, origin: "found" }]
        : [{ kind: "query", url: metadata.toString(), origin: "found" }];
    },
  );
  return (await Promise.all(services)).flat();
}
