// Tests each rule of the page guard on request heads alone. `page-guard.test.ts` sends requests to a running console.
import type { IncomingHttpHeaders } from "node:http";
import type { RequestHead } from "@blumfeld/service";
import { expect, test } from "vitest";
import type { ConsoleError } from "../base/console-error.ts";
import { type GuardOptions, pageGuard } from "./page-guard.ts";

const hosts = ["console.test"];
const json = { host: "localhost:8080", "content-type": "application/json" };
const own = "http://localhost:8080";

function verdictOn(options: GuardOptions, method: string, headers: IncomingHttpHeaders, path = "/api/plan"): string {
  try {
    pageGuard(options)({ method, path, headers } as RequestHead);
    return "accepted";
  } catch (error) {
    return (error as ConsoleError).failure.code;
  }
}

test.each([
  ["localhost:8080", "accepted"],
  ["127.0.0.1:8080", "accepted"],
  ["[::1]:8080", "accepted"],
  ["Console.test:443", "accepted"],
  ["other.test", "FOREIGN_HOST"],
  ["localhost.other.test", "FOREIGN_HOST"],
  ["192.0.2.1", "FOREIGN_HOST"],
  [undefined, "FOREIGN_HOST"],
])("without logins, the Host %s is %s; with logins, any is", (host, verdict) => {
  const headers = host === undefined ? {} : { host };
  expect(verdictOn({ hosts }, "GET", headers)).toBe(verdict);
  expect(verdictOn({ hosts, isLoginNeeded: true }, "GET", headers)).toBe("accepted");
});

test("probes may use any name", () => {
  expect(verdictOn({ hosts }, "GET", { host: "other.test" }, "/live")).toBe("accepted");
});

test.each([
  [{}, "accepted"],
  [{ origin: own }, "accepted"],
  [{ origin: own, "sec-fetch-site": "same-origin" }, "accepted"],
  [{ origin: own, "sec-fetch-site": "same-site" }, "FOREIGN_PAGE"],
  [{ origin: "http://localhost:3000" }, "FOREIGN_PAGE"],
  [{ origin: "http://other.test", "sec-fetch-site": "same-origin" }, "FOREIGN_PAGE"],
  [{ origin: "null" }, "FOREIGN_PAGE"],
  [{ "sec-fetch-site": "same-origin" }, "FOREIGN_PAGE"],
  [{ "content-type": "Application/JSON ; charset=utf-8" }, "accepted"],
  [{ "content-type": "application/jsonp" }, "FOREIGN_PAGE"],
  [{ "content-type": "text/plain; application/json" }, "FOREIGN_PAGE"],
  [{ "content-type": undefined }, "FOREIGN_PAGE"],
])("a change with %j is %s, also with logins; reading is always allowed", (more, verdict) => {
  const headers = { ...json, ...more };
  for (const isLoginNeeded of [false, true]) {
    const verdicts = ["POST", "PUT", "DELETE", "GET", "HEAD"].map((method) =>
      verdictOn({ hosts, isLoginNeeded }, method, headers),
    );
    expect(verdicts).toEqual([verdict, verdict, verdict, "accepted", "accepted"]);
  }
});
