import type { ConnectClient } from "@blumfeld/connect/client";
import type { CliIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { type DeleteFlags, deleteConnector } from "./delete-connector.ts";

const config = { "connector.class": "PostgresCdc", "database.hostname": "db", "database.dbname": "shop" };
const left = {
  traces: [{ what: "the replication slot debezium", sql: "SELECT 1;" }],
  shared: [{ what: "the publication all", sql: "DROP 2;" }],
  keptLog: { slot: "debezium" },
};

/** Deletes the connector `one`. The connector `other` has these settings besides. */
async function deleted(flags: DeleteFlags, other: object = { "slot.name": "own" }) {
  const changes: string[] = [];
  let text = "";
  const call = async (method: string, path: string) => {
    if (method !== "GET") return void changes.push(`${method} ${path.replace("/connectors/", "")}`);
    if (path.endsWith("/traces")) return left;
    if (path.endsWith("/status")) return { state: "UNASSIGNED" };
    return { one: { info: { config } }, other: { info: { config: { ...config, ...other } } } };
  };
  const print = (part: string): void => {
    text += part;
  };
  const worker = { call, status: async () => ({}) } as unknown as ConnectClient;
  await deleteConnector({ out: print, error: print } as CliIo, worker, "one", flags).catch((error) =>
    print(error.message),
  );
  return { changes, text };
}

test("a deletion names what stays, and how to remove it", async () => {
  const { changes, text } = await deleted({});
  expect(changes).toEqual(["DELETE one"]);
  expect(text).toMatch(
    /^deleted one\n.*slot debezium stays.*SELECT 1;.*publication all stays.*DROP 2;.*until its disk is full/s,
  );
});

test("--purge stops the connector first, and deletes it last", async () => {
  const { changes, text } = await deleted({ purge: true });
  expect(changes).toEqual(["PUT one/stop", "DELETE one/traces", "DELETE one/offsets", "DELETE one"]);
  expect(text).toMatch(/^removed the replication slot.*publication all stays[^\n]*\n$/s);
});

test("nothing changes in a dry run, or if another connector has the slot", async () => {
  expect(await deleted({ purge: true, dryRun: true })).toMatchObject({
    changes: [],
    text: expect.stringContaining("would remove"),
  });
  expect(await deleted({ purge: true }, {})).toEqual({ changes: [], text: expect.stringContaining("other has the") });
});

test("a dry run tells a program what would be removed and what would stay", async () => {
  const { text } = await deleted({ purge: true, dryRun: true, json: true });
  expect(JSON.parse(text)).toEqual({ done: false, removed: [left.traces[0]!.what, "its offsets"], stays: left.shared });
});
