// ACLs as items of the inventory. Roles and teams are stored as ACLs too.
import type { Acl } from "@blumfeld/client";
import { aclKey, denialsFirst, describeAcls, selectedAcls } from "../base/index.ts";
import { type Change, type ItemKind, type Items, writeEach } from "./kind.ts";
import { lockOutReason, operatorsOf } from "./operators.ts";

/** An ACL's key says everything, so all have this value. */
export const aclValue = "present";

export const aclItems = (acls: readonly Acl[]): Items => new Map(acls.map((acl) => [aclKey(acl), aclValue]));

function aclOf(key: string): Acl {
  const [resourceType, patternType, resourceName, principal, host, operation, permission] = JSON.parse(key);
  return { resourceType, patternType, resourceName, principal, host, operation, permission };
}

const sorted = (changes: readonly Change[]): Acl[] => denialsFirst(changes.map(({ key }) => aclOf(key)));

export const aclKind: ItemKind = {
  id: "acls",
  title: "ACLs",
  command: "blum acl",
  isSavedElsewhere: true,
  covers: (key, { selection, topics }) =>
    selection.topics.length === 0 || selectedAcls([aclOf(key)], selection, [...topics]).length > 0,
  read: async (cluster) => aclItems((await describeAcls(cluster)) ?? []),

  async guard(target) {
    const { all, superUsers, vital } = await operatorsOf(target);
    const exposed = new Set([...all].filter((principal) => !superUsers.has(principal)));
    return ({ key, present, value }) => {
      const { permission, principal, resourceType } = aclOf(key);
      if (principal === "User:*") {
        const deniesAll = permission === "deny" && present === null && resourceType === "cluster";
        return deniesAll && exposed.size > 0 ? lockOutReason : null;
      }
      if (!exposed.has(principal)) return null;
      if (permission === "deny") return present === null && vital.has(principal) ? lockOutReason : null;
      // An operator's own grant never becomes shared, so the source cannot take it away later.
      return present === value || (value === null && vital.has(principal)) ? lockOutReason : null;
    };
  },

  async write({ admin }, changes) {
    const created = changes.filter(({ value }) => value !== null);
    const deleted = changes.filter(({ value }) => value === null);
    const lists = [created, deleted].filter(({ length }) => length > 0);
    // Grants are deleted before denials, so that none is ever in force without the denials that limit it.
    return writeEach(lists, (list) =>
      list === created ? admin.createAcls(sorted(list)) : admin.deleteAcls(sorted(list).reverse()),
    );
  },

  nameOf(key) {
    const { operation, patternType, permission, principal, resourceName, resourceType } = aclOf(key);
    return `${permission} ${principal} ${operation} ${resourceType}:${resourceName}${patternType === "prefixed" ? "*" : ""}`;
  },
};
