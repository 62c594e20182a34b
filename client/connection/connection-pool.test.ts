import type { Network } from "@blumfeld/core/base";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { Admin } from "../admin/admin.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";

test.each([
  [7, []],
  [8, ["warn", "info"]],
  [20, ["warn", "info"]],
])("after %i refused connections, the log has the lines %j", async (count, levels) => {
  const { bootstrapServers, ports, time } = new ModelCluster(1);
  let left = count;
  const connect: Network["connect"] = (...given) =>
    left-- > 0 ? Promise.reject(new Error("refused")) : ports.network!.connect(...given);
  const logger = lineLogger();
  const admin = new Admin({ bootstrapServers, logger, ports: { ...ports, network: { connect } as Network } });
  await time.until(admin.listTopics());
  await time.until(admin.close());
  expect(logger.lines.filter((line) => line.includes("be reached")).map((line) => line.slice(0, 4))).toEqual(levels);
});
