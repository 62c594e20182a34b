// Tests a service as `blum start` runs it: which port it takes, which settings count, and how it takes over from a
// killed process.
import { createServer, type Server } from "node:net";
import { Admin, ClassicGroupMember } from "@blumfeld/client";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { echoService } from "@blumfeld/testing/support/service/echo-service.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type BesideBroker, type ServiceOptions, startService } from "./index.ts";

let broker: Subject;
let other: Server;
let taken: number;

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": "0" });
  other = createServer();
  await new Promise<void>((resolve) => void other.listen(0, "127.0.0.1", resolve));
  taken = (other.address() as { port: number }).port;
}, startMsMax);
afterAll(async () => {
  other.close();
  await broker.close();
});

/** Starts a service whose default port another program has. */
function start(options: ServiceOptions = {}, defaults: BesideBroker["defaults"] = {}) {
  const beside: BesideBroker = { host: "127.0.0.1", ports: ["usual", 0], defaults, nodeId: 1, lockFile: null };
  const service = { ...echoService, port: taken, groupSetting: "echo.topic" };
  return startService(service, { bootstrapServers: broker.bootstrap, beside, ...options });
}

test("a service takes another port if its default port is taken, and says which that was", async () => {
  await using echo = await start();
  expect(echo.takenPort).toBe(taken);
  expect((await fetch(`${echo.url}/health`)).status).toBe(200);
});

test("a port that the user has set is refused, with the name that the setting has in blum start", async () => {
  const listeners = `http://127.0.0.1:${taken}`;
  for (const options of [{ properties: { listeners } }, { environment: { ECHO_LISTENERS: listeners } }])
    await expect(start(options)).rejects.toMatchObject({
      message: expect.stringContaining(`${listeners} is taken`),
      nextStep: "choose another address in the setting echo.listeners",
    });
});

test("the command's defaults count only where the user has set nothing", async () => {
  const repeatWith = async (options: ServiceOptions): Promise<unknown> => {
    await using echo = await start(options, { "echo.repeat": "2" });
    return ((await (await fetch(`${echo.url}/echo`, { method: "POST", body: "1" })).json()) as { repeat: number })
      .repeat;
  };
  expect(await repeatWith({})).toBe(2);
  expect(await repeatWith({ environment: { ECHO_ECHO_REPEAT: "3" } })).toBe(3);
  expect(await repeatWith({ properties: { "echo.repeat": 4 } })).toBe(4);
});

test("only the members of its own predecessors are removed from the service's group", async () => {
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  const membersOf = async (groupId: string) =>
    (await admin.describeGroups([groupId]))[0]!.members.map(({ clientId }) => clientId);
  // These members send no heartbeat during the test, like those of a killed process. So a removed one does not notice
  // it and join again.
  const silent = {
    bootstrapServers: broker.bootstrap,
    protocolType: "echo",
    sessionTimeoutMs: 600_000,
    heartbeatIntervalMs: 500_000,
  };
  await using predecessor = new ClassicGroupMember({ ...silent, groupId: "echoes", clientId: "echo-beside-1-old" });
  await using neighbour = new ClassicGroupMember({ ...silent, groupId: "echoes", clientId: "echo-beside-11-live" });
  const listener = {
    protocols: () => [{ name: "v1", metadata: Buffer.alloc(0) }],
    assign: () => new Map(),
    onAssigned() {},
  };
  await predecessor.start(listener);
  const joined = neighbour.start(listener);
  await expect.poll(() => membersOf("echoes")).toHaveLength(2);
  await using _ = await start({ properties: { "echo.topic": "echoes" } });
  await joined;
  expect(await membersOf("echoes")).toEqual(["echo-beside-11-live"]);
});
