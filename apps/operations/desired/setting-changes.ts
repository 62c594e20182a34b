// Finds the settings of topics, brokers and groups that differ between the file with the desired state and the cluster.
import type { Admin, ConfigEntry, ConfigResourceType, ConfigSource } from "@blumfeld/client";
import { inBatch, refusalsByName } from "./change-batches.ts";
import type { Settings } from "./desired-state.ts";
import type { Batch, PlannedChange, Refusal } from "./planned-change.ts";

/** For each type of resource: the sources of values that were set for the resource itself. A value from any other source is inherited. */
const ownSources: Partial<Record<ConfigResourceType, readonly ConfigSource[]>> = {
  topic: ["dynamic-topic"],
  broker: ["dynamic-broker", "dynamic-default-broker"],
  group: ["group"],
};

export const isOwn = (type: ConfigResourceType, { source }: ConfigEntry): boolean => ownSources[type]!.includes(source);

/** The resource that a name in the file stands for. */
export const resourceOf = (type: ConfigResourceType, name: string) => ({
  type,
  name: type === "broker" && name === "default" ? "" : name,
});

interface Difference {
  readonly name: string;
  readonly from: string | null;
  readonly to: string | null;
}

/** Whether two values mean the same. The order of a list and the form of a number (`1`, `1.0`) do not matter. */
function isSame(one: string | null, other: string): boolean {
  if (one === null) return false;
  const plain = (text: string): string =>
    text
      .split(",")
      .map((part) => part.trim())
      .sort()
      .join();
  return plain(one) === plain(other) || (one !== "" && other !== "" && Number(one) === Number(other));
}

export function differences(type: ConfigResourceType, entries: readonly ConfigEntry[], wanted: Settings): Difference[] {
  return Object.entries(wanted).flatMap(([name, to]): Difference[] => {
    const entry = entries.find((one) => one.name === name);
    const isSet = entry !== undefined && isOwn(type, entry);
    if (to === null) return isSet ? [{ name, from: entry.value, to }] : [];
    // If the file's value equals today's default, set it for the resource anyway, because the default may change.
    if (isSet && isSame(entry.value, to)) return [];
    return [{ name, from: isSet ? entry.value : null, to }];
  });
}

export function differenceText({ from, name, to }: Difference): string {
  if (from === null) return `${name}=${to}`;
  return to === null ? `${name} ${from} → the cluster's value` : `${name} ${from} → ${to}`;
}

export interface Alteration {
  readonly type: ConfigResourceType;
  readonly name: string;
  readonly changed: readonly Difference[];
}

/** All alterations must be of one type. Those without a difference are not sent. */
export async function alter(admin: Admin, items: readonly Alteration[], validateOnly: boolean): Promise<Refusal[]> {
  const alterations = items
    .filter(({ changed }) => changed.length > 0)
    .map(({ changed, name, type }) => ({
      type,
      name,
      changes: changed.map(({ name: setting, to }) =>
        to === null
          ? { name: setting, operation: "delete" as const }
          : { name: setting, operation: "set" as const, value: to },
      ),
    }));
  const results = alterations.length === 0 ? [] : await admin.alterConfigs(alterations, { validateOnly });
  return refusalsByName(
    items.map(({ name }) => name),
    results,
  );
}

const settingBatch: Batch<Alteration> = {
  recordsOf: ({ changed }) => changed.length,
  validate: (admin, items) => alter(admin, items, true),
  make: (admin, items) => alter(admin, items, false),
};

/** Finds the settings of brokers or groups that have to change. Unlike topics, these resources are never created here. */
export async function settingChanges(
  admin: Admin,
  type: "broker" | "group",
  wanted: ReadonlyMap<string, Settings>,
): Promise<PlannedChange[]> {
  if (wanted.size === 0) return [];
  const names = [...wanted.keys()].map((name) => ({ name, resource: resourceOf(type, name).name }));
  const described = await admin.describeConfigs(names.map(({ resource }) => ({ type, name: resource })));
  return names.flatMap(({ name, resource }, at): PlannedChange[] => {
    const { entries, error } = described[at]!;
    if (error !== null) throw error;
    const changed = differences(type, entries, wanted.get(name)!);
    if (changed.length === 0) return [];
    // A broker judges its own settings together with those for all brokers, so brokers keep the order of the file.
    const sent = inBatch(settingBatch, { type, name: resource, changed }, type === "broker" ? at : 0);
    return [{ action: "change", kind: type, name, details: changed.map(differenceText), ...sent }];
  });
}
