// What the doctor says about a cluster that is not a primary.
import type { Admin } from "@blumfeld/client";
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import { takeOverCommand } from "@blumfeld/core/model";

const check = "role";

export const rehearsalFinding: Finding = warning(
  check,
  "the cluster is a rehearsal, so nothing in it writes to other systems",
  `if its original is gone for good, run \`${takeOverCommand}\``,
);

/** A standby that follows nothing may be left over from a switch or a restore that was interrupted. */
export async function standbyFinding(admin: Admin): Promise<Finding> {
  const text = "the cluster is a standby, so its services wait";
  const topics = await admin.describeTopics((await admin.listTopics()).map(({ name }) => name));
  if (topics.some(({ ancestors }) => ancestors?.[0]?.ends === null)) return ok(check, text);
  const nextStep =
    "run an interrupted switch or restore again, or let it follow the primary with `blum standby reverse`";
  return warning(check, `${text}, but it follows no other cluster`, nextStep);
}
