import { expect, test, vi } from "vitest";
import { type DatabaseUrl, parseDatabaseUrl } from "../base/url.ts";
import { postgresql } from "./postgresql.ts";
import { refused } from "./postgresql-client.ts";

const { tried } = vi.hoisted(() => ({ tried: [] as boolean[] }));
vi.mock("pg", () => {
  /** Stands in for the driver's client. Its server has only `hostnossl` entries in pg_hba.conf, so it refuses connections with TLS. */
  class Client {
    readonly connection = { stream: {} };
    readonly #hasTls: boolean;
    constructor({ ssl }: { readonly ssl: object | false }) {
      this.#hasTls = ssl !== false;
    }
    async connect(): Promise<void> {
      tried.push(this.#hasTls);
      const message = 'no pg_hba.conf entry for host "127.0.0.1", user "a", database "shop", SSL encryption';
      if (this.#hasTls) throw Object.assign(new Error(message), { code: "28000" });
    }
    on(): void {}
    async query(): Promise<object> {
      return { rows: [] };
    }
    async end(): Promise<void> {}
  }
  return { default: { Client } };
});

test("a server that takes no connections with TLS gets one without, unless the URL demands TLS", async () => {
  const connect = (url: string) => postgresql(parseDatabaseUrl(url) as DatabaseUrl).connect();
  await connect("jdbc:postgresql://127.0.0.1/shop");
  expect(tried.splice(0)).toEqual([true, false]);
  await expect(connect("jdbc:postgresql://127.0.0.1/shop?sslmode=require")).rejects.toThrow("no pg_hba.conf entry");
  expect(tried).toEqual([true]);
});

test.each([
  ["22P02", 'invalid input syntax for type integer: "terminated"', "data"],
  ["23502", 'null value in column "timeout" violates not-null constraint', "data"],
  ["42703", 'column "timeout" does not exist', "statement"],
  ["57014", "canceling statement due to statement timeout", "away"],
  [undefined, "Connection terminated unexpectedly", "away"],
])("SQLSTATE %s with the message %s is a refusal of the kind %s", (code, message, refusal) => {
  const url = parseDatabaseUrl("jdbc:postgresql://127.0.0.1/shop") as DatabaseUrl;
  expect(refused(Object.assign(new Error(message), { code }), url).refusal).toBe(refusal);
});
