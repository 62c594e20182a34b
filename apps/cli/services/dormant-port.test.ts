import { isDormant } from "@blumfeld/host/http";
import { expect, onTestFinished, test } from "vitest";
import { dormantResponse } from "./dormant-pages.ts";
import { type DormantOptions, holdPort } from "./dormant-port.ts";

const host = "127.0.0.1";

async function hold(options: Partial<DormantOptions> = {}) {
  const port = await holdPort({
    onDemand: { port: 0, environmentPrefix: "ECHO_" },
    beside: { host, ports: ["usual", 0] },
    settings: [],
    environment: { OTHER_PORT: "1", ECHO_URL: "http://localhost" },
    isSecure: false,
    respond: (first) => dormantResponse(first, { isDormant: true, isSecure: false, failure: null }),
    ...options,
  });
  onTestFinished(() => port?.held.close());
  return port;
}

test("a taken port is replaced unless the user has named it", async () => {
  const first = (await hold({ settings: [`listeners=http://${host}:0`] }))!;
  const { port } = first.held;
  expect(first.facts).toMatchObject({ url: `http://${host}:${port}`, takenPort: undefined });
  expect(await hold({ settings: [`listeners=${first.facts.url}`] })).toBeNull();
  const onDemand = { port: 0, securePort: port, scheme: "mqtt", environmentPrefix: "MQTT_" };
  const { facts, held } = (await hold({ onDemand, isSecure: true }))!;
  const url = `mqtts://${host}:${held.port}`;
  expect(facts).toEqual({ url, remoteUrls: [url], usualPort: port, takenPort: port });
  expect([await isDormant(url), await isDormant("no address")]).toEqual([true, false]);
});

test.each(["HTTP/1.1 204 No Content\r\n\r\n", ""])("a server that responds with %j is not dormant", async (text) => {
  expect(await isDormant((await hold({ respond: () => text }))!.facts.url)).toBe(false);
});

test.each([
  { settings: ["debug=true"] },
  { settings: [`listeners=http://${host}:0`, "debug=true"] },
  { settings: [`listeners=https://${host}:0`] },
  { environment: { ECHO_DEBUG: "true" } },
])("only the service can check %o", async (options) => {
  expect(await hold(options)).toBeNull();
});

test("a named 127.0.0.1 is not reachable at ::1", async () => {
  const { held } = (await hold({ settings: [`listeners=http://${host}:0`] }))!;
  expect(await isDormant(`http://[::1]:${held.port}`)).toBe(false);
});
