// Tests which requests the console's service refuses because a foreign page or host could have sent them.
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import * as consumers from "node:stream/consumers";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { expect, test } from "vitest";
import { startConsole } from "../../index.ts";
import { pageGuard } from "./page-guard.ts";

const { broker, web } = await startConsoleFixture();

const statusOf = async (init: RequestInit & { readonly path?: string }): Promise<[number, string]> => {
  const response = await fetch(`${web.url}/${init.path ?? "api/session"}`, init);
  return [response.status, ((await response.json()) as { code?: string }).code ?? ""];
};

test("check 53: a request that a foreign page could send gets nothing and changes nothing", async () => {
  const post = { method: "POST", path: "api/plan", body: "{}" };
  const json = { "content-type": "application/json" };
  expect(await statusOf({ headers: { "sec-fetch-site": "same-origin" } })).toEqual([200, ""]);
  expect(await statusOf({ ...post, headers: { ...json, origin: "http://example.test" } })).toEqual([
    403,
    "FOREIGN_PAGE",
  ]);
  expect(await statusOf({ ...post, headers: { origin: web.url } })).toEqual([403, "FOREIGN_PAGE"]);
  expect(await statusOf({ ...post, headers: { ...json, "sec-fetch-site": "cross-site" } })).toEqual([
    403,
    "FOREIGN_PAGE",
  ]);
  expect(await statusOf({ ...post, headers: { ...json, origin: web.url } })).toEqual([400, "BAD_REQUEST"]);
});

test("behind a proxy that replaces Host, a listed name works, and the refusal of another says what to do", () => {
  const headers = {
    host: "127.0.0.1:8080",
    "x-forwarded-host": "console.test",
    origin: "https://console.test",
    "content-type": "application/json",
  };
  const send = (hosts: string[]) => () =>
    pageGuard({ hosts })({ method: "POST", path: "/api/records", headers } as never);
  expect(send(["console.test"])).not.toThrow();
  const failure = expect.objectContaining({ nextStep: expect.stringMatching(/Host header.*blumfeld\.hosts/) });
  expect(send([])).toThrow(expect.objectContaining({ failure }));
});

test("where others could reach it, it does not start for a cluster without logins", async () => {
  const starting = startConsole({ bootstrapServers: broker.bootstrap, host: "0.0.0.0", port: 0 });
  await expect(starting).rejects.toThrow("this cluster checks no logins");
});

test("check 53: a request for another host's name gets 403 and nothing of the page or the cluster", async () => {
  for (const path of ["/", "/api/topics"]) {
    const [response] = (await once(get(`${web.url}${path}`, { headers: { host: "example.test" } }), "response")) as [
      IncomingMessage,
    ];
    expect([response.statusCode, await consumers.json(response)]).toEqual([
      403,
      { code: "FOREIGN_HOST", message: expect.any(String), nextStep: expect.stringContaining("blumfeld.hosts") },
    ]);
  }
});
