import { expect, test } from "vitest";
import { machineName } from "../process/index.ts";
import { reachableHosts } from "./reachable-hosts.ts";

test.each([
  ["0.0.0.0", "127.0.0.1", machineName()],
  ["::", "::1", machineName()],
  ["", "::1", machineName()],
  ["localhost", "localhost", "localhost"],
])("local clients reach a server on %j at %s", (bound, local, remote) => {
  expect(reachableHosts(bound)).toEqual({ local, remote });
});
