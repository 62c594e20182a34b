// The role of a cluster during and after a restore. Its services wait meanwhile, and it ends as a primary or a rehearsal.
import type { ClusterRole } from "@blumfeld/core/model";
import { signInBackup } from "../backup/index.ts";
import { type Cluster, CopyFailure, someNames } from "../base/index.ts";
import { interruptedRestores, type RestorePlan } from "../restore/index.ts";
import type { BackupStore } from "../stores/index.ts";
import { canSetRole, makeRoomForCopies, roleOf, setRole } from "./cluster-role.ts";
import { type FindServer, signAtAddresses } from "./original.ts";
import { serviceTopicsIn, serviceTopicsOf, workTopicsIn } from "./service-traces.ts";

export interface RoleRequest {
  /** The names that the restored topics get. */
  readonly names: readonly string[];
  /** Whether the user has named no topics. */
  readonly isWhole: boolean;
  /** Null: it depends on whether the original still runs. */
  readonly wanted: "primary" | "rehearsal" | null;
  readonly findServer: FindServer;
}

export interface RolePlan {
  /** The role afterwards. Null if the restore leaves the role and the services alone. */
  readonly role: ClusterRole | null;
  /** Why the cluster becomes a rehearsal although the user has not asked for one. */
  readonly reason: string | null;
  /** Whether the services wait during the restore, because it brings their topics. */
  readonly stopsServices: boolean;
  /** The unused topics of the cluster's services that the restore replaces. */
  readonly replaced: readonly string[];
}

const untouched: RolePlan = { role: null, reason: null, stopsServices: false, replaced: [] };

/** Changes nothing. Throws if restored work would act although it must not. */
export async function planRole(
  target: Cluster,
  plan: RestorePlan,
  store: BackupStore,
  request: RoleRequest,
): Promise<RolePlan> {
  const { findServer, isWhole, names, wanted } = request;
  const bringsWork = workTopicsIn(names).length > 0;
  if (wanted === null && !bringsWork && !isWhole) return untouched;
  const { unused, used } = await serviceTopicsOf(target);
  const isOwnBackup = plan.clusterId === target.id;
  const reason =
    wanted === null && !isOwnBackup
      ? ((await signAtAddresses(plan, target, findServer)) ?? (await signInBackup(plan, store, target)))
      : null;
  const present = await roleOf(target);
  // A standby of another cluster may get some restored topics too.
  if (present === "standby" && wanted === null && serviceTopicsIn(names).length === 0) return untouched;
  // Only a person ends a rehearsal.
  const role = wanted ?? (reason !== null || present === "rehearsal" ? "rehearsal" : "primary");
  const own = used.filter((name) => !names.includes(name));
  const obstacle = !(await canSetRole(target))
    ? "its brokers are of an earlier release, or this user may not change its settings"
    : role === "rehearsal" && present === "primary" && own.length > 0
      ? `its own services are in use, as ${someNames(own)} shows`
      : null;
  if (obstacle === null)
    return {
      role,
      reason,
      stopsServices: serviceTopicsIn(names).length > 0,
      replaced: unused.filter((name) => names.includes(name)),
    };
  if (role !== "rehearsal" || (wanted === null && !bringsWork)) return untouched;
  const why = reason === null ? "" : `the copy must not act, because ${reason}; but `;
  throw new CopyFailure(
    `${why}the cluster at ${target.address} cannot become a rehearsal: ${obstacle}`,
    "restore into a new cluster as its administrator, or choose topics without those of services with --topics",
  );
}

/** Runs a restore while the services wait. After a failure they keep waiting as long as topics are half restored. */
export async function restoreInRole<Result>(
  target: Cluster,
  { replaced, role, stopsServices }: RolePlan,
  restore: () => Promise<Result>,
): Promise<Result> {
  if (role === null) return await restore();
  const before = await roleOf(target);
  await target.refresh();
  const formerIds = new Set(Array.from(target.topics.values(), ({ id }) => id));
  let result: Result;
  try {
    if (stopsServices) await makeRoomForCopies(target, (name) => replaced.includes(name));
    result = await restore();
  } catch (error) {
    // The restore's own error is the one that the user needs. `blum doctor` names a role that stays.
    await Promise.allSettled([undo(target, before, formerIds)]);
    throw error;
  }
  if (stopsServices || role !== before) await setRole(target, role);
  return result;
}

async function undo(target: Cluster, role: ClusterRole, formerIds: ReadonlySet<string>): Promise<void> {
  const isBegun = serviceTopicsIn((await interruptedRestores(target)).keys()).length > 0;
  const hasCopies = workTopicsIn(target.topics.keys()).some((name) => !formerIds.has(target.topics.get(name)!.id));
  if (!isBegun && !hasCopies) await setRole(target, role);
}
