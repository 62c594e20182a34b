import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import type { HttpFetch } from "@blumfeld/host/http";
import { systemTimers } from "@blumfeld/host/process";
import { afterAll, afterEach, beforeEach, expect, test, vi } from "vitest";
import { type CliIo, processIo } from "../io.ts";
import type { ConnectionFlags } from "./connection.ts";
import { writeProfiles } from "./profile-file.ts";
import { type ForeignService, loginHeaders, requireSameCluster, type ServiceAccess } from "./same-cluster.ts";
import { serviceAddress } from "./service-address.ts";

const home = mkdtempSync(join(tmpdir(), "blumfeld-same-cluster-"));
const bootstrap = "prod.invalid:9092";
const profiles = {
  prod: { bootstrap, services: { registry: "http://stored" }, shared: ["catalog"] },
  local: { bootstrap: "localhost:9092" },
};
writeProfiles({ HOME: home }, { current: "prod", profiles });

let warnings: string[];
let requests: string[];
const ioWith = (variables: CliIo["environment"] = {}): CliIo => ({
  ...processIo,
  environment: { HOME: home, ...variables },
  error: (text) => void warnings.push(text),
});

beforeEach(() => {
  warnings = [];
  requests = [];
  vi.spyOn(Admin.prototype, "describeCluster").mockResolvedValue({ clusterId: "prod-id" } as never);
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => rmSync(home, { recursive: true }));

const responding =
  (status: number, body: unknown = {}): HttpFetch =>
  async (url, { headers }) => {
    requests.push(`${url} ${headers.authorization}`);
    if (url.includes("down")) throw new Error("connection refused");
    return new Response(JSON.stringify(body), { status });
  };
const on = (id: string): HttpFetch => responding(200, { scope: { clusters: { "kafka-cluster": id } } });

const check = (service: Partial<ServiceAccess>, flags: ConnectionFlags = {}, io = ioWith()) =>
  requireSameCluster(io, flags, {
    name: "ksql",
    url: "http://one",
    origin: "default",
    fetch: on("dev-id"),
    ...service,
  });
const verdict = (...args: Parameters<typeof check>): Promise<string> =>
  check(...args).then(
    () => (warnings.splice(0).length > 0 ? "warned" : "used"),
    (error: ForeignService) => ({ true: "refused", false: "doubted" })[`${error.isProven}`],
  );

test("an option comes first, then --profile, a variable, the selected profile, the properties and the default", () => {
  const shell = ioWith({ BLUM_REGISTRY: "http://shell" });
  const found = [
    serviceAddress(shell, { profile: "prod" }, "registry", "http://given"),
    serviceAddress(shell, { profile: "prod" }, "registry"),
    serviceAddress(shell, { profile: "local" }, "registry"),
    serviceAddress(shell, {}, "registry"),
    serviceAddress(ioWith({ BLUM_REGISTRY: "" }), {}, "registry", undefined, "http://file"),
    serviceAddress(ioWith(), { bootstrap }, "registry", undefined, "http://file"),
    serviceAddress(ioWith(), { bootstrap }, "registry"),
  ];
  expect(found.map(({ origin, url }) => `${origin} ${url}`)).toEqual([
    "option http://given",
    "profile http://stored",
    "environment http://shell",
    "environment http://shell",
    "profile http://stored",
    "properties http://file",
    "default http://127.0.0.1:8081",
  ]);
});

test.each<[Partial<ServiceAccess>, ConnectionFlags, string]>([
  [{ origin: "default", isShareable: true }, {}, "refused"],
  [{ origin: "default", isShareable: true }, { bootstrap }, "refused"],
  [{ origin: "profile", isShareable: true }, {}, "refused"],
  [{ origin: "profile", name: "catalog" }, {}, "used"],
  [{ origin: "properties" }, {}, "used"],
  [{ origin: "environment", isShareable: true }, {}, "refused"],
  [{ origin: "environment", isShareable: true }, { bootstrap }, "used"],
  [{ origin: "environment" }, { bootstrap }, "refused"],
  [{ origin: "option" }, {}, "used"],
  [{ origin: "option" }, { profile: "prod" }, "refused"],
  [{ origin: "option" }, { bootstrap }, "refused"],
  [{ origin: "option", isShareable: true }, { bootstrap }, "used"],
])("another cluster's service %j with the flags %j is %s", async (service, flags, expected) => {
  expect(await verdict(service, flags)).toBe(expected);
  expect(await verdict({ ...service, fetch: on("prod-id") }, flags)).toBe("used");
});

test("nothing is asked if the user has named no cluster", async () => {
  expect(await verdict({}, {}, ioWith({ HOME: undefined }))).toBe("used");
  expect(requests).toEqual([]);
});

test("a refusal names both clusters and the next step", async () => {
  const worker = { name: "connect", fetch: responding(200, { kafka_cluster_id: "dev-id" }) } as const;
  await expect(check(worker)).rejects.toMatchObject({
    message:
      "the Connect worker at http://one belongs to the cluster dev-id, but the profile prod is the cluster prod-id",
    nextStep: expect.stringContaining("blum profile update prod --worker URL"),
  });
  expect(requests).toEqual(["http://one/ undefined"]);
  await expect(check(worker, { bootstrap })).rejects.toMatchObject({
    message: expect.stringContaining(`but ${bootstrap} is`),
    nextStep: "name that cluster's Connect worker with an option or in $BLUM_CONNECT",
  });
});

test("the first address that responds is asked, with its login", async () => {
  expect(await verdict({ url: "mock://a,down,http://ana:p%40ss@two/base/,three" })).toBe("refused");
  expect(await verdict({ url: "http://ana:x@down", headers: loginHeaders({ login: "a:b", token: "t" }) })).toBe("used");
  expect(requests).toEqual([
    "http://down/v1/metadata/id undefined",
    `http://two/base/v1/metadata/id Basic ${btoa("ana:p@ss")}`,
    "http://down/v1/metadata/id Bearer t",
  ]);
});

test("a service that tells no id is not assumed to be that of a profile's distant cluster", async () => {
  const fetch = responding(404);
  expect(await verdict({ fetch })).toBe("doubted");
  expect(await verdict({ fetch }, { profile: "local" })).toBe("used");
  expect(await verdict({ fetch }, { bootstrap })).toBe("used");
  expect(await verdict({ fetch, origin: "environment" })).toBe("used");
});

test.each([
  ["the service", responding(500)],
  ["the cluster", on("prod-id")],
])("if %s fails, only a service that was named with the cluster is used", async (_, fetch) => {
  vi.mocked(Admin.prototype.describeCluster).mockRejectedValue(new Error("no broker responds"));
  expect(await verdict({ fetch }, { bootstrap })).toBe("doubted");
  expect(await verdict({ fetch, origin: "environment" })).toBe("doubted");
  expect(await verdict({ fetch, origin: "environment" }, { bootstrap })).toBe("warned");
  expect(await verdict({ fetch, origin: "profile" })).toBe("warned");
});

test("a service has as long to tell its cluster as for the command's own request", async () => {
  const timeout = vi.spyOn(systemTimers, "after");
  await verdict({ origin: "profile" });
  await verdict({ origin: "profile" }, { timeout: "7" });
  await verdict({ origin: "profile", timeoutMs: 90_000 });
  expect(timeout.mock.calls.map(([delayMs]) => delayMs)).toEqual([30_000, 7_000, 90_000]);
});
