// Quotas as items of the inventory. The key is the entity and the quota's name.
import type { QuotaEntity } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { type ItemKind, ifSomeTopics, itemKey, keepsOwn, writeEach } from "./kind.ts";

const partsOf = (key: string): [entity: QuotaEntity, name: string] => JSON.parse(key);

export const quotaKind: ItemKind = {
  id: "quotas",
  title: "quotas",
  command: "blum quota",
  excludedBy: ifSomeTopics,
  read: async ({ admin }) =>
    new Map(
      (await admin.describeQuotas()).flatMap(({ entity, values }) =>
        Object.entries(values).map(([name, value]) => [itemKey(entity, name), String(value)] as const),
      ),
    ),
  guard: async () => keepsOwn,
  write: ({ admin }, changes) =>
    writeEach(groupBy(changes, ({ key }) => itemKey(partsOf(key)[0])).values(), (list) => {
      const values = list.map(({ key, value }) => [partsOf(key)[1], value === null ? null : Number(value)]);
      return admin.alterQuotas([{ entity: partsOf(list[0]!.key)[0], values: Object.fromEntries(values) }]);
    }),
  nameOf(key) {
    const [entity, name] = partsOf(key);
    const parts = Object.entries(entity).map(([type, value]) => `${type} ${value ?? "(default)"}`);
    return `${name} of ${parts.join(" with ")}`;
  },
};
