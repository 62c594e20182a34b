// `blum standby role`: shows or changes whether a cluster's services may act.

import { type ClusterRole, takeOverCommand } from "@blumfeld/core/model";
import { Cluster, someNames } from "@blumfeld/standby/base";
import { canSetRole, holdsWork, roleOf, serviceTopicsOf, setRole } from "@blumfeld/standby/role";
import { allowLakeTakeOver } from "@blumfeld/standby/warehouse";
import { type ConnectionFlags, clientOptionsOf } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";

export interface RoleFlags extends ConnectionFlags, PlanFlags {}

const effects: Readonly<Record<ClusterRole, string>> = {
  primary: "Its connectors, jobs and lake tables write to other systems, so no copy of it may be a primary too.",
  standby: "Its services wait.",
  rehearsal: `Its services change nothing outside the cluster. To let them, stop the original and run \`${takeOverCommand}\`.`,
};

export const roleText = (role: ClusterRole, verb = "is", reason: string | null = null): string =>
  `The cluster ${verb} a ${role}${reason === null ? "" : `, because ${reason}`}. ${effects[role]}`;

export async function runRole(io: CliIo, wanted: ClusterRole | undefined, flags: RoleFlags): Promise<void> {
  const cluster = new Cluster(await clientOptionsOf(io, flags));
  try {
    const role = await roleOf(cluster);
    if (wanted === undefined || wanted === role)
      return report(io, flags, { executed: false, role }, () => `${roleText(role)}\n`);
    await requirePossible(cluster, wanted);
    if (!isConfirmed(flags)) {
      const text = `${roleText(wanted, "would become")}\nNothing was changed. Add --yes to change the role.\n`;
      return report(io, flags, { executed: false, role, wanted }, () => text);
    }
    if (role === "rehearsal" && wanted === "primary") await allowLakeTakeOver(cluster);
    await setRole(cluster, wanted);
    report(io, flags, { executed: true, role: wanted }, () => `${roleText(wanted, "is now")}\n`);
  } finally {
    await cluster.close();
  }
}

async function requirePossible(cluster: Cluster, role: ClusterRole): Promise<void> {
  if (!(await canSetRole(cluster)))
    throw new CliFailure(
      `the role of the cluster at ${cluster.address} cannot be changed`,
      "log in as an administrator; Apache Kafka and Blumfeld 0.4 have no roles",
    );
  const readOnly = role === "standby" ? [] : (await serviceTopicsOf(cluster)).readOnly.filter(holdsWork);
  if (readOnly.length > 0)
    throw new CliFailure(
      `the cluster cannot become a ${role}, because its services cannot write to ${someNames(readOnly)}`,
      "switch to it with `blum standby switch` or `blum standby promote`, or finish its restore",
    );
}
