// Checks the controllers' quorum, the clocks, and whether the cluster could use newer features.
import type { Admin, QuorumDescription } from "@blumfeld/client";
import { groupBy, someOf } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";

/** Allowed difference between the controller's clock and the local one. The time that the request took is not counted. */
const clockMsMax = { warning: 2000, problem: 60_000 } as const;
/** A voter is reported only if it is behind the leader for longer than this. A healthy voter is behind by a few fetches at most, which take less time. */
const lagMsMax = 10_000;

export interface QuorumAnswer {
  readonly quorum: QuorumDescription;
  readonly askedMs: number;
  readonly answeredMs: number;
}

export async function askQuorum(admin: Admin): Promise<QuorumAnswer> {
  const askedMs = Date.now();
  const quorum = await admin.describeQuorum();
  return { quorum, askedMs, answeredMs: Date.now() };
}

export function checkQuorum({ quorum }: QuorumAnswer): Finding[] {
  const check = "quorum";
  const { leaderId, voters } = quorum;
  const leader = voters.find(({ replicaId }) => replicaId === leaderId);
  if (leader === undefined)
    return [
      problem(
        check,
        "no controller leads: topics cannot be created, and partitions get no new leaders",
        "start the missing controllers; a majority of them must run",
      ),
    ];
  const late = voters.filter(({ lastCaughtUpMs }) => leader.lastCaughtUpMs - lastCaughtUpMs > lagMsMax);
  if (late.length > 0) {
    const left = voters.length - late.length - (Math.floor(voters.length / 2) + 1);
    const text = `controller ${someOf(late.map(({ replicaId }) => String(replicaId)))} is behind or does not run`;
    return [
      warning(
        check,
        `${text}; ${left <= 0 ? "no other may fail" : `${left} more may fail`}`,
        "check its log, and start it again",
      ),
    ];
  }
  if (voters.length % 2 === 0)
    return [
      warning(
        check,
        `the quorum has ${voters.length} controllers, which tolerate no more failures than ${voters.length - 1}`,
        "use an odd number of controllers",
      ),
    ];
  const others = voters.length === 1 ? "it is the only one" : `all ${voters.length} voters follow`;
  return [ok(check, `controller ${leaderId} leads; ${others}`)];
}

/** With fewer than three hosts, one of them has a majority however the controllers are placed. */
export function checkControllerHosts(
  { quorum }: QuorumAnswer,
  brokers: readonly { readonly host: string }[],
): Finding[] {
  const { nodes, voters } = quorum;
  const hostOf = (id: number) => nodes.find(({ nodeId }) => nodeId === id)?.listeners[0]?.host ?? `node ${id}`;
  const hosts = groupBy(voters, ({ replicaId }) => hostOf(replicaId));
  const hostCount = Math.max(hosts.size, new Set(brokers.map(({ host }) => host)).size);
  const [host, there] = [...hosts].find(([, some]) => some.length > voters.length / 2) ?? [];
  if (hostCount < 3 || there === undefined) return [];
  const which =
    voters.length === 1 ? "the only controller runs" : `${there.length} of ${voters.length} controllers run`;
  const text = `${which} on ${host}: without that host, no partition gets a new leader`;
  return [(voters.length === 1 ? warning : problem)("placement", text, "run three controllers on three hosts")];
}

/**
 * Compares the clock of the quorum's leader with this machine's. The leader sends its current time in the description of the quorum, where other voters have
 * the time of their last fetch.
 */
export function checkClock({ answeredMs, askedMs, quorum }: QuorumAnswer): Finding[] {
  const check = "clock";
  const leader = quorum.voters.find(({ replicaId }) => replicaId === quorum.leaderId);
  if (leader === undefined || leader.lastFetchMs <= 0) return [];
  const aheadMs =
    leader.lastFetchMs < askedMs ? leader.lastFetchMs - askedMs : Math.max(0, leader.lastFetchMs - answeredMs);
  const text = `the controller's clock is ${(Math.abs(aheadMs) / 1000).toFixed(1)} s ${aheadMs < 0 ? "behind" : "ahead of"} this machine's`;
  const nextStep = "synchronise all machines with NTP: retention and time look-ups use timestamps";
  if (Math.abs(aheadMs) > clockMsMax.problem) return [problem(check, text, nextStep)];
  if (Math.abs(aheadMs) > clockMsMax.warning) return [warning(check, text, nextStep)];
  return [ok(check, "the controller's clock agrees with this machine's")];
}

export async function checkFeatures(admin: Admin): Promise<Finding[]> {
  const check = "features";
  const { features } = await admin.describeFeatures();
  const [metadata] = features.filter(({ name }) => name === "metadata.version");
  if (metadata?.supported == null || metadata.finalized >= metadata.supported.max)
    return [ok(check, "metadata.version is the newest that all brokers support")];
  return [
    warning(
      check,
      `metadata.version is ${metadata.finalized}; the brokers support ${metadata.supported.max}`,
      "once no older broker will return: `blum kafka-features upgrade --feature metadata.version=…`",
    ),
  ];
}
