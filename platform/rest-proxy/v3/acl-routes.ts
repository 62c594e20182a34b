// The endpoints of the v3 API for access control entries.
import { type Acl, type AclFilter, aclOperations, aclResourceTypes } from "@blumfeld/client";
import { answer, HttpError } from "@blumfeld/service";
import { type Fields, fieldsOf, requiredList, requiredText } from "../base/fields.ts";
import type { QueryParameter, RestCall, RestRoute } from "../proxy/route.ts";
import { clientName, restName } from "./acl-names.ts";
import { linkTo, listOfResources } from "./resource.ts";

const acls = "/v3/clusters/{cluster_id}/acls";
const fieldNames = [
  "resource_type",
  "resource_name",
  "pattern_type",
  "principal",
  "host",
  "operation",
  "permission",
] as const;
const values: Readonly<Partial<Record<(typeof fieldNames)[number], readonly string[]>>> = {
  resource_type: Object.keys(aclResourceTypes),
  pattern_type: ["literal", "prefixed"],
  operation: Object.keys(aclOperations),
  permission: ["allow", "deny"],
};

const queryOf = (required: readonly string[]): readonly QueryParameter[] =>
  fieldNames.map((name) => ({
    name,
    type: "string",
    text: `Only entries with this ${name.replace("_", " ")}. Default, and with ANY: all.`,
    isRequired: required.includes(name),
    ...(values[name] === undefined
      ? {}
      : { values: ["ANY", ...(name === "pattern_type" ? ["MATCH"] : []), ...values[name].map(restName)] }),
  }));

/** The query parameters that a request to delete access control entries must have. Without this rule, a request without a query would delete all entries. */
const requiredToDelete = ["resource_type", "pattern_type", "operation", "permission"];

export const aclRoutes: readonly RestRoute[] = [
  {
    method: "GET",
    path: acls,
    name: "api.v3.acls.list",
    summary: "The access control entries that match the query.",
    query: queryOf([]),
    response: "AclDataList",
    async handle(call) {
      const found = await (await call.admin()).describeAcls(filterOf(call));
      return listOfResources(
        call,
        "KafkaAcl",
        ["acls"],
        found.map((acl) => aclOf(call, acl)),
      );
    },
  },
  {
    method: "POST",
    path: acls,
    name: "api.v3.acls.create",
    summary: "Creates an access control entry.",
    request: "CreateAclRequestData",
    status: 201,
    handle: (call) => create(call, [readAcl(fieldsOf(call.body, fieldNames))]),
  },
  {
    method: "POST",
    path: `${acls}:batch`,
    name: "api.v3.acls.batch-create",
    summary: "Creates several access control entries.",
    request: "CreateAclRequestDataList",
    status: 201,
    handle: (call) => create(call, requiredList(fieldsOf(call.body, ["data"]), "data", fieldNames).map(readAcl)),
  },
  {
    method: "DELETE",
    path: acls,
    name: "api.v3.acls.delete",
    summary: "Deletes the access control entries that match the query, and tells which they were.",
    query: queryOf(requiredToDelete),
    response: "DeletedAcls",
    async handle(call) {
      const missing = requiredToDelete.find((name) => !call.query.get(name));
      if (missing !== undefined) throw new HttpError(400, `The query needs ${missing}`);
      const [deleted] = await (await call.admin()).deleteAcls([filterOf(call)]);
      if (deleted!.error !== null) throw deleted!.error;
      return { data: deleted!.acls.map((acl) => aclOf(call, acl)) };
    },
  },
];

async function create(call: RestCall, wanted: readonly Acl[]): Promise<unknown> {
  const created = await (await call.admin()).createAcls(wanted);
  const failed = created.find(({ error }) => error !== null);
  if (failed !== undefined) throw failed.error;
  return answer({ status: 201 });
}

function readAcl(fields: Fields): Acl {
  const found = Object.fromEntries(
    fieldNames.map((name) => [name, clientValueOf(name, requiredText(fields, name), false)]),
  );
  return {
    resourceType: found.resource_type,
    resourceName: found.resource_name,
    patternType: found.pattern_type,
    principal: found.principal,
    host: found.host,
    operation: found.operation,
    permission: found.permission,
  } as Acl;
}

function filterOf({ query }: RestCall): AclFilter {
  const given = (name: (typeof fieldNames)[number]): string | undefined => {
    const text = query.get(name);
    if (text === null || text === "") return undefined;
    // Only the fixed values may be written in any case. `any` is also a name that a topic or a group can have.
    const isAny = (values[name] === undefined ? text : text.toUpperCase()) === "ANY";
    return isAny ? undefined : clientValueOf(name, text, true);
  };
  const filter = {
    resourceType: given("resource_type"),
    resourceName: given("resource_name"),
    patternType: given("pattern_type"),
    principal: given("principal"),
    host: given("host"),
    operation: given("operation"),
    permission: given("permission"),
  };
  return Object.fromEntries(Object.entries(filter).filter(([, value]) => value !== undefined)) as AclFilter;
}

function clientValueOf(name: (typeof fieldNames)[number], text: string, isFilter: boolean): string {
  const known = values[name];
  if (known === undefined) return text;
  const value = clientName(text);
  if (known.includes(value) || (isFilter && name === "pattern_type" && value === "match")) return value;
  throw new HttpError(400, `${name} is ${text.slice(0, 100)}; it may be ${known.map(restName).join(", ")}`);
}

function aclOf(call: RestCall, acl: Acl): object {
  const fields = {
    resource_type: restName(acl.resourceType),
    resource_name: acl.resourceName,
    pattern_type: restName(acl.patternType),
    principal: acl.principal,
    host: acl.host,
    operation: restName(acl.operation),
    permission: restName(acl.permission),
  };
  const self = `${linkTo(call, "acls")}?${new URLSearchParams(fields)}`;
  return { kind: "KafkaAcl", metadata: { self }, cluster_id: call.proxy.clusterId, ...fields };
}
