// Who may do what in the REST proxy.
import { expect } from "vitest";
import { type Actor, secrets, who } from "../actors.ts";
import { each, type RouteRow, type Table } from "../table.ts";
import type { World } from "../world.ts";

const v2 = { "content-type": "application/vnd.kafka.json.v2+json", accept: "application/vnd.kafka.json.v2+json, */*" };
const v3 = (...routes: readonly string[]): string[] =>
  routes.map((route) => route.replace(" ", " /v3/clusters/:cluster_id"));
const instance = (...routes: readonly string[]): string[] =>
  routes.map((route) => route.replace(" ", " /consumers/:group_name/instances/:instance"));

export async function restTable({ cluster, must, send }: World): Promise<Table> {
  const { admin } = cluster;
  const values = {
    cluster_id: (await admin.describeCluster()).clusterId!,
    broker_id: `${(await admin.describeCluster()).nodes[0]!.nodeId}`,
    topic_name: "payroll",
    partition_id: "0",
    group_name: "payroll-readers",
    consumer_group_id: "payroll-members",
    consumer_id: "",
    instance: "one",
    name: "log.retention.ms",
  };
  const partitions = [{ topic: "payroll", partition: 0 }];
  const open = async (group: string, isSubscribed = false): Promise<void> => {
    const at = `/consumers/${group}/instances/one`;
    await send("owner", "rest", { method: "DELETE", path: at });
    await must(
      "owner",
      "rest",
      `POST /consumers/${group}`,
      { name: "one", format: "json", "auto.offset.reset": "earliest" },
      v2,
    );
    if (isSubscribed) await must("owner", "rest", `POST ${at}/subscription`, { topics: ["payroll"] }, v2);
    else await must("owner", "rest", `POST ${at}/assignments`, { partitions }, v2);
  };
  const undo = () => open(values.group_name);
  await undo();
  await open(values.consumer_group_id, true);
  const member = `/consumers/${values.consumer_group_id}/instances/one`;
  await expect.poll(() => must("owner", "rest", `GET ${member}/records?timeout=100`, undefined, v2)).toHaveLength(1);
  await must("owner", "rest", `POST ${member}/offsets`, undefined, v2);
  values.consumer_id = (await admin.describeGroups([values.consumer_group_id]))[0]!.members[0]!.memberId;

  /** Another user's consumer is not found. */
  const own = (body?: unknown): RouteRow => ({ may: who.ownerAlone, no: 404, headers: v2, body, undo });
  const copy = { topic_name: "payroll-copy" };
  const ofTopic = { ...copy, name: "retention.ms" };
  const spare = { topic_name: "payroll-spare" };
  const createSpare = () => admin.createTopics([{ name: spare.topic_name, partitions: 1 }]);
  await createSpare();
  let partitionCount = 1;
  const acl = {
    resource_type: "TOPIC",
    resource_name: "x",
    pattern_type: "LITERAL",
    principal: "User:x",
    host: "*",
    operation: "READ",
    permission: "ALLOW",
  };
  const refusal = /"error_code":40301/;
  const record = { value: { type: "STRING", data: "new" } };
  const brokerConfigs = (method: string, rest: string) =>
    v3(`${method} /broker-configs${rest}`, `${method} /brokers/:broker_id/configs${rest}`);
  const groupRoutes = [
    "",
    "/consumers",
    "/consumers/:consumer_id",
    "/consumers/:consumer_id/assignments",
    "/lags",
    "/lag-summary",
  ];
  const partition = "/:topic_name/partitions/:partition_id";
  return {
    values,
    rows: {
      ...each(["GET /", "GET /topics", "GET /brokers", "GET /v3/clusters", "GET /openapi.json"], { may: who.users }),
      ...each(v3("GET ", "GET /brokers", "GET /brokers/:broker_id", "GET /brokers/:broker_id/partition-replicas"), {
        may: who.users,
      }),
      ...each(v3("GET /topics", "GET /topics/-/configs", "GET /consumer-groups"), { may: who.users }),
      ...each(
        ["", "/partitions", "/partitions/:partition_id", "/partitions/:partition_id/offsets"].map(
          (rest) => `GET /topics/:topic_name${rest}`,
        ),
        { may: who.members },
      ),
      ...each(v3(...["", "/partitions", "/configs"].map((rest) => `GET /topics/:topic_name${rest}`)), {
        may: who.members,
      }),
      ...each(
        v3(...["", "/offset", "/replicas", "/replicas/:broker_id"].map((rest) => `GET /topics${partition}${rest}`)),
        { may: who.members },
      ),
      ...each(v3("GET /topics/:topic_name/configs/:name"), { may: who.members, values: ofTopic }),
      ...each(["POST /topics/:topic_name", `POST /topics${partition}`], {
        may: who.writers,
        headers: v2,
        values: copy,
        body: { records: [{ value: 1 }] },
      }),
      ...each(v3("POST /topics/:topic_name/records"), { may: who.writers, refusal, values: copy, body: record }),
      ...each(v3("POST /topics/:topic_name/records::batch"), {
        may: who.writers,
        refusal,
        values: copy,
        body: { entries: [{ id: "1", ...record }] },
      }),
      ...each(v3("GET /topics/:topic_name/records"), {
        may: who.readers,
        query: "from=beginning",
        headers: { accept: "text/event-stream" },
        until: secrets.record.text,
      }),
      "POST /consumers/:group_name": (actor: Actor) => ({ may: who.users, headers: v2, body: { name: actor } }),
      ...each(
        instance("DELETE ", "GET /subscription", "DELETE /subscription", "POST /offsets", "GET /assignments"),
        own(),
      ),
      ...each(instance("GET /records"), { ...own(), query: "timeout=50" }),
      ...each(instance("POST /subscription"), { ...own({ topics: ["payroll"] }), yes: 409 }),
      ...each(
        instance("GET /offsets", "POST /positions/beginning", "POST /positions/end", "POST /assignments"),
        own({ partitions }),
      ),
      ...each(instance("POST /positions"), own({ offsets: [{ ...partitions[0], offset: 0 }] })),
      ...each(v3("POST /topics"), { may: who.administrators, body: { topic_name: "payroll-new" } }),
      ...each(v3("PATCH /topics/:topic_name"), () => ({
        may: who.administrators,
        values: spare,
        body: { partitions_count: ++partitionCount },
      })),
      ...each(v3("DELETE /topics/:topic_name"), { may: who.administrators, values: spare, undo: createSpare }),
      ...each(v3("GET /topics/-/partitions/-/reassignment", "GET /topics/:topic_name/partitions/-/reassignment"), {
        may: who.administrators,
      }),
      ...each(v3(`GET /topics${partition}/reassignment`), { may: who.administrators, yes: 404 }),
      ...each([...brokerConfigs("GET", ""), ...v3("GET /brokers/-/configs", "GET /acls")], { may: who.administrators }),
      ...each(brokerConfigs("GET", "/:name"), async () => {
        await admin.alterConfigs([
          { type: "broker", name: "", changes: [{ operation: "set", name: values.name, value: "-1" }] },
        ]);
        return { may: who.administrators };
      }),
      ...each(brokerConfigs("PUT", "/:name"), { may: who.administrators, body: { value: "-1" } }),
      ...each(brokerConfigs("DELETE", "/:name"), { may: who.administrators }),
      ...each(brokerConfigs("POST", "::alter"), {
        may: who.administrators,
        body: { data: [{ name: values.name, value: "-1" }] },
      }),
      ...each(v3("PUT /topics/:topic_name/configs/:name"), {
        may: who.administrators,
        values: ofTopic,
        body: { value: "-1" },
      }),
      ...each(v3("DELETE /topics/:topic_name/configs/:name"), { may: who.administrators, values: ofTopic }),
      ...each(v3("POST /topics/:topic_name/configs::alter"), {
        may: who.administrators,
        values: ofTopic,
        body: { data: [{ name: ofTopic.name, value: "-1" }] },
      }),
      ...each(v3("POST /acls"), { may: who.administrators, body: acl }),
      ...each(v3("POST /acls::batch"), { may: who.administrators, body: { data: [acl] } }),
      ...each(v3("DELETE /acls"), { may: who.administrators, query: `${new URLSearchParams(acl)}` }),
      ...each(
        v3(
          ...[...groupRoutes, `/lags${partition}`, `/consumers/:consumer_id/assignments${partition}`].map(
            (rest) => `GET /consumer-groups/:consumer_group_id${rest}`,
          ),
        ),
        { may: who.readers },
      ),
    },
  };
}
