// Tests when a broker listens on both loopback addresses: only if the user has named no address.
import { hasBothLoopbacks } from "blumfeld/options";
import { expect, test } from "vitest";
import { isHostDefault } from "./start-options.ts";

test.each([
  [{}, true],
  [{ listen: "9192" }, true],
  [{ listen: ":0", set: ["advertised.listeners=A://localhost:1"] }, true],
  [{ listen: "127.0.0.1:9092" }, false],
  [{ set: ["listeners=A://127.0.0.1:1"] }, false],
  [{ config: "server.properties" }, false],
  [{ env: true }, false],
])("blum start with %j: %s", (flags, expected) => {
  expect(isHostDefault({ set: [], logLevel: "warn", ...flags })).toBe(expected);
});

test.each([
  [{ port: 0 }, true],
  [{ bothLoopbacks: false }, false],
  [{ host: "127.0.0.1" }, false],
  [{ properties: { listeners: "A://127.0.0.1:1" } }, false],
  [{ propertiesFile: "server.properties" }, false],
  [{ propertiesFile: "server.properties", bothLoopbacks: true }, true],
])("startBroker with %j: %s", (options, expected) => expect(hasBothLoopbacks(options)).toBe(expected));
