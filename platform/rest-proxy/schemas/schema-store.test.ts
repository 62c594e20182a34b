// Tests how often the proxy asks the registry for schemas.
import { RegistryCallError, type RegistryClient } from "@blumfeld/registry/client";
import { expect, test, vi } from "vitest";
import { SchemaStore } from "./schema-store.ts";

test("data that only look as if they had a schema cost one look-up every few seconds, not one for each record", async () => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const schema = vi.fn(() => Promise.reject(new Error("there is no such schema")));
  const store = new SchemaStore({ schema } as unknown as RegistryClient, clock, true);
  for (let count = 0; count < 100; count++) expect(await store.guessedReader(0, "t", "key")).toBeNull();
  expect(schema).toHaveBeenCalledTimes(1);
  nowMs += 60_000;
  await store.guessedReader(0, "t", "key");
  expect(schema).toHaveBeenCalledTimes(2);
});

test("after an outage of the registry, the schema of the next record is looked up again", async () => {
  const clock = { monotonicMs: () => 0, wallMs: () => 0 };
  const schema = vi.fn(() => Promise.reject(new RegistryCallError("busy", { status: 503 })));
  const store = new SchemaStore({ schema } as unknown as RegistryClient, clock, true);
  for (let count = 0; count < 2; count++) expect(await store.guessedReader(1, "t", "value")).toBeNull();
  expect(schema).toHaveBeenCalledTimes(2);
});
