// A rehearsal or standby has the connectors of its original, so their slots and tables are those of production.
import type { Admin } from "@blumfeld/client";
import { takeOverCommand } from "@blumfeld/core/model";
import { CliFailure } from "@blumfeld/terminal/failure";

export async function refuseUnlessPrimary(admin: Admin): Promise<void> {
  const { role } = await admin.describeCluster();
  if (role !== "rehearsal" && role !== "standby") return;
  const takeOver = role === "standby" ? "blum standby promote" : takeOverCommand;
  throw new CliFailure(
    `this cluster is a ${role}, whose databases and tables belong to its original, so nothing was changed`,
    `run this on the original, or if that is gone for good, run ${takeOver} first`,
  );
}
