// Tests `kafka-broker-api-versions` as containers use it: to check their own broker while others are not up.
import { isDeepStrictEqual } from "node:util";
import { Admin } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { runBlumWith } from "../../support/run-blum.ts";

test("a broker that cannot be reached is a line with an error, and the tool succeeds, as Kafka's does", async () => {
  await using cluster = await startCluster({ brokers: 2 });
  await cluster.killBroker(2);
  // The tool would try the dead broker for five seconds, which is too long for a quick test.
  const { request } = Admin.prototype;
  const hurried = vi.spyOn(Admin.prototype, "request").mockImplementation(function (
    this: Admin,
    to,
    api,
    body,
    options,
  ) {
    return request.call(this, to, api, body, isDeepStrictEqual(to, { nodeId: 2 }) ? { timeoutMs: 20 } : options);
  });
  onTestFinished(() => hurried.mockRestore());
  const flags = ["--bootstrap-server", cluster.bootstrapServers.split(",")[0]!];
  const { code, error, out } = await runBlumWith({}, "kafka-broker-api-versions", ...flags);
  expect({ code, error }).toEqual({ code: 0, error: "" });
  expect(out).toMatch(/^\S+ \(id: 1 rack: \w+ isFenced: false\) -> \(\n\tProduce\(0\): \d+ to \d+ \[usable: \d+\],$/m);
  expect(out).toMatch(/^\S+ \(id: 2 rack: \w+ isFenced: false\) -> ERROR: \S/m);
});
