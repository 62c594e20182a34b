import { expect, test } from "vitest";
import { type DormantState, dormantResponse } from "./dormant-pages.ts";

const request = (line: string, host = "localhost"): string => `${line} HTTP/1.1\r\nHost: ${host}\r\n\r\n`;
const respond = (text: string, state: Partial<DormantState> = {}) =>
  dormantResponse(Buffer.from(text), { isDormant: true, isSecure: false, failure: null, ...state });

test("probes and scrapes get a response that says whether the service is dormant", () => {
  const head =
    "HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\ncontent-length: 3\r\nblumfeld-dormant: true\r\nconnection: close\r\n\r\n";
  expect(respond(request("GET /health"))).toBe(`${head}ok\n`);
  expect(respond(request("HEAD /live"), { isSecure: true })).toBe(head);
  expect(respond(request("GET /live"), { isDormant: false })).toContain("dormant: false");
  expect(respond(request("GET /health"), { health: { a: 1 } })).toMatch(/200 OK.*application\/json.*\{"a":1\}$/s);
  expect(respond(request("GET /metrics"))).toMatch(/\nblumfeld_service_healthy 1\n.*\nblumfeld_service_dormant 1\n$/s);
  expect(respond(request("GET /health"), { failure: "no" })).toMatch(/^HTTP\/1.1 503 Service Unavailable.*no\n$/s);
});

test.each([
  [request("GET /subjects"), {}],
  [request("POST /live"), {}],
  [request("GET /live").slice(0, -2), {}],
  [request("GET /live").repeat(2), {}],
  [request("GET /metrics", "other.example"), {}],
  [request("GET /metrics"), { isSecure: true }],
  [request("GET /health"), { isSecure: true, failure: "no" }],
  [request("GET /health"), { isDormant: false }],
])("%j with %o is left to the service", (text, state) => {
  expect(respond(text, state)).toBeNull();
});

test("/live tells of a failed start also with TLS, and keeps its cause from other sites' pages", () => {
  const state = { isSecure: true, failure: "no", cause: "ENOENT" };
  expect(respond(request("GET /live"), state)).toMatch(/ 503 .*\nENOENT\n$/s);
  expect(respond(request("GET /live", "other.example"), state)).toMatch(/\nno\n$/);
  expect(respond(request("GET /live"), { failure: "no" })).toMatch(/\nno\n$/);
});
