import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { stubReading } from "../test-support/fake-services.ts";
import { activeServiceGroups, serviceTopicsOf, workTopicsIn } from "./service-traces.ts";

test(
  "a service's topic is unused only if it is known to have nothing but housekeeping",
  withFakes(async ({ target }) => {
    const close = stubReading({ _sql_used: ["session-key", "job"], _sql_idle: ["gateway:1"] });
    for (const name of ["orders", "_sql_used", "_sql_idle", "_sql_hidden"]) target.add(name);
    target.add("_sql_copy", { configs: { "blumfeld.follows": "log" } });
    target.add("_sql_promoted", { configs: { "blumfeld.promoted.leader.epoch": "0" } });
    target.faults["describe _sql_hidden"] = refusal;
    expect(await serviceTopicsOf(target)).toEqual({
      readOnly: ["_sql_copy"],
      used: ["_sql_used", "_sql_hidden", "_sql_promoted"],
      unused: ["_sql_idle"],
    });
    expect([close.mock.calls.length, workTopicsIn(["orders", "_schemas", "_catalog"])]).toEqual([2, ["_catalog"]]);
  }),
);

test(
  "a group is a service's by its protocol, or by all of its members",
  withFakes(async ({ target }) => {
    for (const [id, protocolType, ...clients] of [
      ["registry", "sr", "sr-1"],
      ["shared", "sr", "sr-1", "catalog"],
      ["sink", "consumer", "mqtt"],
      ["mixed", "consumer", "mqtt", "app"],
      ["dead", "connect", "mqtt"],
    ] as const) {
      for (const client of clients) target.join(id, client);
      target.group(id).protocolType = protocolType;
    }
    target.group("dead").state = "Dead";
    expect([await activeServiceGroups(target), await activeServiceGroups(target, true)]).toEqual([
      ["shared", "sink"],
      ["registry", "shared", "sink"],
    ]);
  }),
);
