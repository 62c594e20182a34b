// Changes every setting of a running broker to values at and around its limits, and checks that the same changes are accepted as by Apache Kafka 4.3.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ErrorCode } from "../../protocol/index.ts";
import { parseBrokerSettings } from "./broker-settings.ts";
import { checkBrokerChange } from "./dynamic-changes.ts";

interface Asked {
  /** The broker's id; empty if the change is for all brokers. */
  readonly broker: string;
  readonly name: string;
  readonly codes: Readonly<Record<string, number>>;
}

const asked = readFileSync(new URL("testdata/dynamic-changes.golden.jsonl", import.meta.url), "utf8")
  .trimEnd()
  .split("\n")
  .map((line) => JSON.parse(line) as Asked);

const node = {
  "process.roles": "broker,controller",
  "node.id": 1,
  "controller.quorum.voters": "1@127.0.0.1:9093",
  "controller.listener.names": "CONTROLLER",
  listeners: "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
};

test("the same changes are taken and refused", () => {
  const outcome = parseBrokerSettings(node);
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  const differences: string[] = [];
  for (const { broker, codes, name } of asked)
    for (const [value, code] of Object.entries(codes)) {
      const change = { after: new Map([[name, value]]), changed: new Set([name]), isOfOneBroker: broker !== "" };
      const [problem] = checkBrokerChange(outcome.settings, change);
      // Whether Kafka accepted the value. The error INVALID_CONFIG counts as accepted, because it does not come from the check that is tested here. Kafka's
      // controller returns it if eligible leader replicas are enabled and a request sets min.insync.replicas for a single broker.
      const isTaken = code === 0 || code === ErrorCode.INVALID_CONFIG;
      if ((problem === undefined) !== isTaken)
        differences.push(
          `${broker || "all"} ${name}=${JSON.stringify(value)}: Kafka ${code}, ours ${problem?.message ?? "taken"}`,
        );
    }
  expect(differences).toEqual([]);
});
