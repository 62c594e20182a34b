// Moves the services along with the topics: they wait on a standby, and stop on a source before it is replaced.
import { errorMessage } from "@blumfeld/core/base";
import { takeOverCommand } from "@blumfeld/core/model";
import {
  type Cluster,
  CopyFailure,
  type DescribedTopic,
  describeSettings,
  isSelected,
  type Problem,
  type Selection,
  someNames,
} from "../base/index.ts";
import {
  canFreeze,
  type FollowerParts,
  type Inspection,
  inspect,
  type PlannedOptions,
  type Promoted,
  promotePlanned,
} from "../standby/index.ts";
import {
  becomesTrue,
  canSetRole,
  makeRoomForCopies,
  roleOf,
  setRole,
  stopMsMax,
  stopServices,
} from "./cluster-role.ts";
import { activeServiceGroups, holdsWork, serviceTopicsIn, serviceTopicsOf, workTopicsIn } from "./service-traces.ts";

export interface Switched extends Promoted {
  /** The lake tables whose files were not copied. */
  readonly remarks?: readonly Problem[];
}

type Pair = Pick<FollowerParts, "selection" | "source" | "target">;

/** Whether all that the cluster's services store is copied. A copy of some topics changes no role. */
function carriesServices(selection: Selection, { topics }: Cluster): boolean {
  const names = serviceTopicsIn(topics.keys());
  const isMeant = selection.topics.length === 0 || names.some(holdsWork);
  return isMeant && names.every((name) => isSelected(selection, name));
}

const hasServices = ({ topics }: Cluster): boolean => serviceTopicsIn(topics.keys()).length > 0;

/**
 * Makes the target a standby if it is to get the source's services. A cluster whose own services are in use stays as it
 * is, and so does one that has been promoted.
 */
export async function prepareStandby({ selection, source, target }: Pair): Promise<void> {
  await Promise.all([source.refresh(), target.refresh()]);
  if (source.id === target.id || !carriesServices(selection, source) || !(await canSetRole(target))) return;
  if ((await roleOf(source)) === "rehearsal" && workTopicsIn(source.topics.keys()).length > 0)
    throw new CopyFailure(
      `the cluster at ${source.address} is a rehearsal, and its standby would act beside the original once it is promoted`,
      "follow the original, or choose topics without those of services with --topics",
    );
  const { unused, used } = await serviceTopicsOf(target);
  const isCopied = (name: string): boolean => isSelected(selection, name);
  if ((await roleOf(target)) === "standby") {
    if (unused.some(isCopied)) await makeRoomForCopies(target, isCopied);
    return;
  }
  const isPromoted = await hasTopic(target, (topic) => topic.isPromoted && topic.follows === "");
  // The user may have confused the two clusters.
  const isFollowed = await hasTopic(source, ({ follows }) => follows.includes(target.id));
  if (used.length > 0 || isPromoted || isFollowed) return;
  await ([source, target].some(hasServices) ? makeRoomForCopies(target, isCopied) : setRole(target, "standby"));
}

async function hasTopic(cluster: Cluster, isWanted: (topic: DescribedTopic) => boolean): Promise<boolean> {
  const described = await describeSettings(cluster, [...cluster.topics.keys()]);
  return [...described.values()].some((topic) => "follows" in topic && isWanted(topic));
}

/** Lets the services of a standby start, unless their topics are still read-only. Returns whether it has done so. */
export async function resumeServices(cluster: Cluster): Promise<boolean> {
  if ((await roleOf(cluster)) !== "standby") return false;
  if ((await serviceTopicsOf(cluster)).readOnly.some(holdsWork)) return false;
  await setRole(cluster, "primary");
  return true;
}

/** Whether a planned switch stops the source's services. */
export async function movesServices({ selection, source, target }: Pair): Promise<boolean> {
  if (!hasServices(source) || !carriesServices(selection, source) || (await roleOf(source)) === "rehearsal")
    return false;
  const names = [...source.topics.keys()].filter((name) => isSelected(selection, name));
  return (await canFreeze(source, names, target.id)) && (await canSetRole(source));
}

/** The active groups that a person has to stop before a planned switch. */
export async function groupsToStop(pair: Pair, { activeGroups }: Pick<Inspection, "activeGroups">): Promise<string[]> {
  const stopped = (await movesServices(pair)) ? await activeServiceGroups(pair.source) : [];
  return activeGroups.filter((id) => !stopped.includes(id));
}

/** A planned promotion, before which the source's services stop. They start there again if it is undone. */
export async function promoteWithServices(
  parts: FollowerParts,
  inspection: Inspection,
  options: PlannedOptions,
): Promise<Switched> {
  const promote = async (found: Inspection): Promise<Switched> => {
    const promoted = await promotePlanned(parts, found, options);
    return { ...promoted, remarks: found.follower.warehouseRemarks };
  };
  const activeGroups = await groupsToStop(parts, inspection);
  const isRefused = inspection.obstacles.length > 0 || (activeGroups.length > 0 && !options.ignoresConsumers);
  // A switch that is going to be refused must not interrupt production.
  if (isRefused || !(await movesServices(parts))) return await promote({ ...inspection, activeGroups });
  try {
    if (!(await stopServices(parts.source)) && !options.ignoresConsumers)
      throw new CopyFailure(
        `services still run at ${parts.source.address}, in the groups ${someNames(await activeServiceGroups(parts.source))}`,
        "stop them, so that their work does not run in both clusters; --ignore-consumers switches anyway",
      );
    return await promote(await inspect(parts));
  } catch (error) {
    await resumeServices(parts.source).catch(() => {
      throw new CopyFailure(
        `the switch has failed, and the services at ${parts.source.address} still wait: ${errorMessage(error)}`,
        `run the command again, or give up the switch with \`${takeOverCommand} -b ${parts.source.address}\``,
        { cause: error },
      );
    });
    throw error;
  }
}

/** Before a reversal: stops the services of the old cluster, which after a forced switch still believe that it is the primary. */
export async function stopOldServices({ selection, target }: Pair, reversed: readonly string[]): Promise<void> {
  const moved = serviceTopicsIn(reversed);
  const hasMoved = selection.topics.length === 0 ? moved.length > 0 : moved.some(holdsWork);
  const staying = workTopicsIn(target.topics.keys()).filter((name) => !reversed.includes(name));
  const keepsWork = staying.length > 0 && !moved.some(holdsWork);
  if (hasMoved && !keepsWork && (await canSetRole(target))) await stopServices(target);
}

/** An old cluster that has just come back from a crash still lists its groups' members, until their sessions end. */
export async function outwaitDeadMembers({ source, target }: Pair): Promise<void> {
  const copied = new Set((await source.admin.listGroups()).map(({ groupId }) => groupId));
  await becomesTrue(target, stopMsMax, async () => {
    const readers = (await target.admin.listGroups()).filter(({ protocolType }) => protocolType !== "sr");
    return readers.every(({ groupId, state }) => !copied.has(groupId) || /^(empty|dead)$/i.test(state));
  });
}
