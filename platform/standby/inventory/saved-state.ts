// Saves the inventory's state for a backup, and loads it in a restore.
import { type Acl, KafkaError } from "@blumfeld/client";
import {
  allTopics,
  type Cluster,
  CopyFailure,
  describeAcls,
  isSelected,
  type Problem,
  type Selection,
  someNames,
} from "../base/index.ts";
import { aclItems, aclKind } from "./acl-kind.ts";
import { applyChanges, differenceOf, heldRemarks } from "./difference.ts";
import {
  jobsTopic,
  type KeyTexts,
  lacksTrust,
  mergeKeyTexts,
  readKeyTexts,
  sealedTopics,
  secretsWithoutKey,
  selectedTexts,
} from "./key-files.ts";
import { type ItemKind, type Items, ifWithoutLogins, keepsOwn, orRefusal, unknownValue } from "./kind.ts";
import { itemKinds } from "./rows.ts";
import { groupSettingsKind, settingIn } from "./setting-kinds.ts";
import { tableReader } from "./table-reader.ts";
import { protectTransitTopics } from "./transit-topics.ts";
import { tokenOwners, userKind } from "./user-kind.ts";

/** It is JSON, and equal for equal state. */
export interface SavedState {
  /** The keys and values of each kind, by its id. */
  readonly items: Readonly<Record<string, readonly (readonly [key: string, value: string])[]>>;
  readonly files: KeyTexts;
  /** What is missing, and a restore cannot find out itself. */
  readonly omitted: readonly Problem[];
}

export interface SaveOptions {
  /** Whether the backup is encrypted, and so may have password hashes and keys. */
  readonly withKeys: boolean;
  readonly selection?: Selection;
  readonly copiesAcls?: boolean;
  readonly secretsKeyFile?: string | undefined;
}

export interface LoadOptions {
  /** In a restore of some topics: their groups, whose settings are all that is loaded. */
  readonly groups?: readonly string[] | undefined;
  readonly secretsKeyFile?: string | undefined;
}

export interface Loaded {
  /** What the cluster has refused. */
  readonly problems: Problem[];
  /** What the backup lacks, or the cluster keeps as it is. */
  readonly remarks: Problem[];
}

const savedKinds = itemKinds.filter(({ isSavedElsewhere }) => !isSavedElsewhere);

const remark = (subject: string, text: string, repair: string): Problem => ({
  subject,
  kind: "doubtful",
  text,
  repair,
});

export async function tokenRemarks(source: Cluster): Promise<Problem[]> {
  const owners = await tokenOwners(source);
  if (owners.length === 0) return [];
  const text = `The delegation tokens of ${someNames(owners)} are valid only in the cluster that has issued them.`;
  return [remark("tokens", text, "create new ones in the other cluster; connectors and jobs do that themselves")];
}

const readCheckpointPlaces = tableReader(jobsTopic, (_, value) => JSON.parse(value).chain?.place ?? null);

export async function checkpointRemarks(source: Cluster): Promise<Problem[]> {
  const places = [...new Set((await readCheckpointPlaces(source)).items.values())].sort();
  if (places.length === 0) return [];
  const text = `The checkpoints of SQL jobs in ${someNames(places)} are not copied. A job continues only while that place still has its checkpoint.`;
  const repair = "let the other cluster's gateways reach it; sql-gateway.checkpoints.retention.ms keeps older ones";
  return [remark("checkpoints", text, repair)];
}

export async function saveState(
  source: Cluster,
  options: SaveOptions,
): Promise<{ state: SavedState; omitted: Problem[] }> {
  const { copiesAcls = true, secretsKeyFile, selection = allTopics, withKeys } = options;
  const scope = { copiesAcls, selection };
  const items: Record<string, [string, string][]> = {};
  const unsaved: Problem[] = [];
  const incomplete: Problem[] = [];
  for (const kind of savedKinds) {
    const option = kind.excludedBy?.(scope) ?? null;
    const read = await orRefusal(kind.read(source, withKeys && option === null));
    if (read instanceof KafkaError) {
      const text = `The ${kind.title} are not in the backup, because they cannot be read (${read.code}).`;
      if (option === null) unsaved.push(remark(kind.id, text, "run the backup as an administrator"));
      continue;
    }
    const entries = [...read].sort();
    const lacking = entries.filter(([, value]) => option !== null || value === unknownValue);
    const reason = option === null ? kind.whyUnknown! : `${option} leaves them out`;
    const held = lacking.map(([key]) => ({ key, reason }));
    (option === null ? incomplete : unsaved).push(...heldRemarks(kind, held, "are not in the backup"));
    if (option === null) items[kind.id] = entries;
  }
  const files = withKeys ? selectedTexts(await readKeyTexts(source, secretsKeyFile), scope) : {};
  if (sealedTopics.some((name) => isSelected(selection, name)))
    incomplete.push(...(await secretsWithoutKey(source, files, "the backup")));
  if (isSelected(selection, jobsTopic)) unsaved.push(...(await checkpointRemarks(source)));
  if (ifWithoutLogins(scope) === null) {
    unsaved.push(...(await tokenRemarks(source)));
    const text = "The brokers' certificates and the clients' login files are not in the backup.";
    if (source.options.tls !== undefined && !("ca.pem" in files))
      unsaved.push(remark("certificates", text, "keep a copy; a backup with a passphrase has those of --secure"));
  }
  return { state: { items, files, omitted: unsaved }, omitted: [...incomplete, ...unsaved] };
}

/** Adds the items that the cluster lacks. A restore removes nothing, and never puts an old password over a present one. */
async function loadItems(target: Cluster, kind: ItemKind, wanted: Items): Promise<Loaded> {
  if (wanted.size === 0) return { problems: [], remarks: [] };
  const outcome = "are not restored";
  const present = await orRefusal(kind.read(target, true));
  if (present instanceof KafkaError) {
    const held = [...wanted.keys()].map((key) => ({ key, reason: present.message }));
    return { problems: [], remarks: heldRemarks(kind, held, outcome) };
  }
  const holds = kind === userKind ? keepsOwn : () => null;
  const { changes, held } = await differenceOf(kind, {
    source: null,
    target,
    wanted,
    present,
    shared: new Map(),
    holds,
  });
  const refused = await applyChanges(kind, target, changes);
  return { problems: heldRemarks(kind, refused, outcome), remarks: heldRemarks(kind, held, outcome) };
}

/** Creates the ACLs that the cluster lacks. Throws if it refuses, because records must not arrive without them. */
export async function loadAcls(target: Cluster, acls: readonly Acl[]): Promise<Problem[]> {
  if (acls.length === 0) return protectTransitTopics(target);
  const text = "The backup has ACLs, but this cluster has no authorizer. Everybody who reaches it can read the topics.";
  if ((await describeAcls(target)) === null) return [{ subject: "acls", kind: "doubtful", text }];
  const { problems, remarks } = await loadItems(target, aclKind, aclItems(acls));
  if (problems[0] !== undefined) throw new CopyFailure(problems[0].text, "restore as an administrator");
  return [...remarks, ...(await protectTransitTopics(target))];
}

/** Call it when the records are restored, and their topics are still read-only. `state` is null for a backup of 0.4. */
export async function loadState(target: Cluster, state: SavedState | null, options: LoadOptions = {}): Promise<Loaded> {
  const { groups, secretsKeyFile } = options;
  const { files, items, omitted } = state ?? stateOfOlderBackup;
  if (groups !== undefined) {
    const settings = items[groupSettingsKind.id]?.filter(([key]) => groups.includes(settingIn(key).resource));
    return loadItems(target, groupSettingsKind, new Map(settings));
  }
  await target.refresh();
  const { "app.password": _, ...merged } = files;
  const problems = await mergeKeyTexts(target, merged, secretsKeyFile);
  const present = await readKeyTexts(target, secretsKeyFile);
  const remarks = [...omitted, ...(await secretsWithoutKey(target, present, "this cluster"))];
  if (lacksTrust(files, present))
    remarks.push(
      remark("authority", "This cluster has another certificate authority.", "give its ca.pem to the clients"),
    );
  for (const kind of savedKinds) {
    const wanted = new Map(items[kind.id]);
    if (kind === userKind && hasSameAdmin(files, present)) wanted.delete("admin");
    const loaded = await loadItems(target, kind, wanted);
    problems.push(...loaded.problems);
    remarks.push(...loaded.remarks);
  }
  return { problems, remarks };
}

/** A cluster that was started from the other's secure folder has the same password, with another salt. */
const hasSameAdmin = (one: KeyTexts, other: KeyTexts): boolean =>
  "admin.password" in one && one["admin.password"] === other["admin.password"];

const stateOfOlderBackup: SavedState = {
  items: {},
  files: {},
  omitted: [
    remark(
      "older-backup",
      `This backup has no ${savedKinds.map(({ title }) => title).join(", ")} or keys. Release 0.4 saved none, and no SQL jobs.`,
      "set those again that the cluster had",
    ),
  ],
};
