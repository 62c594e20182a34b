// Amazon's own library signs the requests.

import { VirtualTime } from "@blumfeld/host/simulated";
import { fileRulesOf } from "@blumfeld/host/system";
import type { HttpRequest } from "@blumfeld/service";
import { useFileRules } from "@blumfeld/testing/support/file-rules.ts";
import { Sha256 } from "@smithy/core/checksum";
import { SignatureV4 } from "@smithy/signature-v4";
import { expect, test } from "vitest";
import { servedBucket } from "../stores/index.ts";
import { FileAccess, type FileAccessParts } from "./file-access.ts";
import { CatalogState, stateRecord } from "./state.ts";
import { signingKeyRecord } from "./table-keys.ts";

const root = `s3://${servedBucket}`;
const orders = ["shop", "orders"];
const minuteMs = 60_000;

/** `given`: what the user may do with the table `shop.orders`. A test may change that after the key was made. */
async function lab(...given: readonly string[]) {
  const allowed = new Set(given);
  const time = new VirtualTime();
  const state = new CatalogState();
  const store = ({ key, value }: ReturnType<typeof stateRecord>) => state.apply(String(key), value as string | null);
  const table = (name: string[], folder: string) =>
    store(stateRecord("table", name, { location: `${root}/${folder}` } as never));
  store(signingKeyRecord(Buffer.alloc(32, 1)));
  table(orders, "orders");
  table(["shop", "wages"], "orders-wages");
  const allows = ({ operation }: { operation: string }): boolean => allowed.has(operation);
  const access = new FileAccess({
    clock: time,
    state,
    warehouse: { servedBucket },
    tableOwners: { requireOwn: async () => {} },
    owners: { of: async () => ({ name: "ana" }), userOf: () => ({ admin: async () => null }) },
    rights: {
      of: async () => ({ allows, verdict: () => "none" }),
      require: (_: unknown, right: { operation: string }) =>
        allows(right) || Promise.reject(new Error("no permission")),
    },
  } as unknown as FileAccessParts);
  const loading = { headers: {}, origin: "https://catalog", user: { name: "ana" } } as HttpRequest;
  const keysFor = () => access.keysFor(loading, orders, `${root}/orders`);
  const keys = await keysFor();
  const credentials = {
    accessKeyId: keys["s3.access-key-id"] ?? "",
    secretAccessKey: keys["s3.secret-access-key"] ?? "",
  };

  async function signed(path: string, signedMs = time.wallMs()): Promise<HttpRequest> {
    const signer = new SignatureV4({
      service: "s3",
      region: "us-east-1",
      credentials,
      sha256: Sha256,
      uriEscapePath: false,
    });
    const query = { prefix: "a b/ä*", "list-type": "2" };
    const request = {
      method: "GET",
      protocol: "https:",
      hostname: "catalog",
      path,
      query,
      headers: { host: "catalog" },
    };
    const { headers } = await signer.sign(request, { signingDate: new Date(signedMs) });
    return { method: "GET", path, query: new URLSearchParams(query), headers } as unknown as HttpRequest;
  }
  const use = async (operation: "read" | "write", file: string) =>
    access.require(access.keyOf(await signed("/file")), operation, `${root}/${file}`);
  return { access, allowed, credentials, keysFor, signed, store, table, time, use };
}

test("a signature holds for its request, its key and its time only", async () => {
  const { access, credentials, signed, time } = await lab("read");
  const request = await signed("/lake/a%3Db/c%20d");
  expect(access.keyOf(request)).toMatchObject({ table: orders, mayWrite: false });
  expect(access.keyOf({ ...request, path: "/lake/a=b/c%20d" })).toMatchObject({ table: orders });
  for (const change of [{ method: "DELETE" }, { path: "/lake/other" }, { query: new URLSearchParams() }])
    expect(() => access.keyOf({ ...request, ...change } as HttpRequest)).toThrow("signature is wrong");
  const old = await signed("/file", time.wallMs() - 16 * minuteMs);
  expect(() => access.keyOf(old)).toThrow("15 minutes");

  const key = Buffer.from(credentials.accessKeyId, "base64url").toString();
  credentials.accessKeyId = Buffer.from(key.replace('"mayWrite":false', '"mayWrite":true')).toString("base64url");
  const changed = await signed("/file");
  expect(() => access.keyOf(changed)).toThrow("signature is wrong");
});

test.each(["orders-wages/data/a", "orders/../orders-wages/a", "orders/..\\orders-wages\\a", "orders", ""])(
  "a key does not open '%s'",
  async (file) => {
    await expect((await lab("read")).use("read", file)).rejects.toThrow("opens only the files");
  },
);

test("a reader's key writes nothing, and a writer's key writes no metadata file", async () => {
  await expect((await lab("read")).use("write", "orders/data/a")).rejects.toThrow("only reads");
  const { use } = await lab("write");
  await use("write", "orders/data/a");
  await use("read", "orders/data/a");
  await expect(use("write", "orders/metadata/1.metadata.json")).rejects.toThrow("Only the catalog writes");
});

test("a key ends with its permission, its hour and its table's name", async () => {
  const { allowed, store, table, time, use } = await lab("read");
  await use("read", "orders/data/a");
  allowed.clear();
  await expect(use("read", "orders/data/a")).rejects.toThrow("no permission");
  allowed.add("read");
  store(stateRecord("table", orders, null));
  table(["shop", "private"], "orders");
  await expect(use("read", "orders/data/a")).rejects.toThrow("dropped or renamed");
  await time.advance(60 * minuteMs);
  await expect(use("read", "orders/data/a")).rejects.toThrow("has expired");
});

test("a table whose folder holds another table gets no key", async () => {
  const { keysFor, table } = await lab("read");
  table(["shop", "inner"], "orders/inner");
  expect(await keysFor()).toEqual({});
});

test.each(["1.metadata.json::$DATA", "00001-~1.JSO", "nul/a", "a "])(
  "Windows refuses an upload to %j",
  async (name) => {
    const { use } = await lab("read", "write");
    useFileRules(fileRulesOf("linux"));
    await use("write", `orders/${name}`);
    useFileRules(fileRulesOf("win32"));
    await expect(use("write", `orders/${name}`)).rejects.toThrow("does not allow the name");
    await use("read", `orders/${name}`);
    await use("write", "orders/./data/day=1/a.parquet");
  },
);

test.each(["1.METADATA.JSON", "1.metadata.jſon", "_OWNER"])("%s counts as a file of the catalog", async (name) => {
  const { use } = await lab("read", "write");
  await expect(use("write", `orders/${name}`)).rejects.toThrow("Only the catalog writes");
  await use("read", `orders/${name}`);
});
