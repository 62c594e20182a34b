// Gives fake clusters the keys and records that secured brokers and services have.
import { Consumer } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { vi } from "vitest";
import type { KeyTexts } from "../inventory/index.ts";
import type { FakeCluster } from "./fake-cluster.ts";
import { intercept } from "./programs.ts";

/** A line of a key file. */
export const keyTextOf = (byte: number): string => `${Buffer.alloc(32, byte).toString("base64")}\n`;

/** Lets the brokers show these keys to the user `me`. Returns the list of the requests that write keys. */
export function serveKeys(cluster: FakeCluster, texts: KeyTexts, hashes: readonly object[] = []): object[] {
  const written: object[] = [];
  const files = Object.entries(texts).map(([name, text]) => ({ name, text }));
  const keys = { refusal: null, digest: JSON.stringify([files, hashes]), files, hashes };
  Object.assign(cluster.options, { tls: {} });
  intercept(cluster, ApiKey.DescribeUserScramCredentials, async () => ({ keys, logins: { own: "User:me" } }));
  intercept(cluster, ApiKey.AlterUserScramCredentials, async (request) => {
    written.push(request);
    return { results: [{ errorCode: 0 }] };
  });
  return written;
}

/** Lets all consumers find records with these keys, by topic. Returns the spy on their `close`. */
export function stubReading(keys: Record<string, string[]> = {}): { mock: { calls: unknown[] } } {
  const assigned = new WeakMap<Consumer, readonly string[]>();
  vi.spyOn(Consumer.prototype, "assignTopics").mockImplementation(async function (this: Consumer, topics) {
    assigned.set(this, topics.map(String));
    return undefined as never;
  });
  vi.spyOn(Consumer.prototype, "messages").mockImplementation(function (this: Consumer) {
    return assigned
      .get(this)!
      .flatMap((topic) => keys[topic] ?? [])
      .map((key) => ({ key })) as never;
  });
  return vi.spyOn(Consumer.prototype, "close").mockResolvedValue();
}
