import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ApiKey } from "@blumfeld/core/protocol";
import { parseKeys } from "@blumfeld/service/key-file";
import { expect, onTestFinished, test, vi } from "vitest";
import { allTopics } from "../base/index.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { keyTextOf, serveKeys } from "../test-support/fake-services.ts";
import { intercept } from "../test-support/programs.ts";
import { mergeKeyTexts, readKeyTexts, requireKeyFile, secretsWithoutKey, selectedTexts } from "./key-files.ts";
import { loadState } from "./saved-state.ts";
import { problemLines, someTopics } from "./test-support/steps.ts";

test(
  "the brokers get only the keys that they lack, and their refusal is a problem",
  withFakes(async ({ target }) => {
    const texts = { "secrets.key": keyTextOf(1), "app.password": "same" };
    let written = serveKeys(target, {});
    expect([await mergeKeyTexts(target, texts, undefined), written]).toEqual([[], []]);
    written = serveKeys(target, { ...texts, "ca.pem": "" });
    for (const wanted of [{}, texts])
      expect([await mergeKeyTexts(target, wanted, undefined), written]).toEqual([[], []]);
    const more = { "secrets.key": keyTextOf(1) + keyTextOf(2), "app.password": "new" };
    await mergeKeyTexts(target, more, undefined);
    expect(written).toMatchObject([{ keyFiles: Object.entries(more).map(([name, text]) => ({ name, text })) }]);
    intercept(target, ApiKey.AlterUserScramCredentials, async () => ({ results: [] }));
    expect(problemLines(await mergeKeyTexts(target, more, undefined))).toMatchInlineSnapshot(`
  [
    "doubtful keys: The keys cannot be stored: west:1: it takes no keys (UNSUPPORTED_VERSION)",
  ]
`);
    expect(
      [{}, someTopics("_secrets"), someTopics("a")].map((scope) =>
        Object.keys(selectedTexts(texts, { copiesAcls: true, selection: allTopics, ...scope })),
      ),
    ).toEqual([["app.password", "secrets.key"], ["secrets.key"], []]);
  }),
);

test(
  "the data directories are asked for once, and only if there are secrets whose key is not served",
  withFakes(async ({ source }) => {
    const describeLogDirs = vi
      .fn()
      .mockRejectedValueOnce(source.failure(refusal))
      .mockRejectedValue(source.failure(outage));
    source.stub({ describeLogDirs });
    const read = () => readKeyTexts(source, undefined);
    await read();
    source.add("_secrets");
    await source.refresh();
    expect(await read()).toEqual({});
    await expect(read()).rejects.toThrow(outage);
    await expect(mergeKeyTexts(source, { "secrets.key": keyTextOf(1) }, undefined)).rejects.toThrow(outage);
    serveKeys(source, { "ca.pem": "" });
    await read();
    serveKeys(source, {});
    describeLogDirs.mockResolvedValueOnce([]);
    expect([await read(), await read(), describeLogDirs.mock.lastCall]).toEqual([{}, {}, [null, { topics: [] }]]);
  }),
);

test(
  "secrets and jobs are named while their key is missing",
  withFakes(async ({ source }) => {
    source.tables.set(
      "_secrets",
      ["b", "a"].map((key) => ({ key, value: '{"key":"unknown"}' })),
    );
    source.tables.set(
      "_sql_jobs",
      ['{"sealed":1}', "{}"].map((value) => ({ key: value, value })),
    );
    expect(await secretsWithoutKey(source, {}, "it")).toMatchObject([
      {
        subject: "secrets-key",
        kind: "doubtful",
        text: expect.stringContaining(
          "of the secrets a, b and of 1 SQL job or catalog with passwords (secrets.key) was not found in it.",
        ),
      },
    ]);
    expect(await secretsWithoutKey(source, { "secrets.key": keyTextOf(1) }, "it")).toMatchObject([
      { text: expect.stringContaining("a, b (secrets.key)") },
    ]);
  }),
);

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-keys-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test(
  "a key file that the user names is used instead of the brokers",
  withFakes(async ({ target }) => {
    const folder = newFolder();
    const file = join(folder, "named.key");
    const texts = { "secrets.key": keyTextOf(1) };
    const written = serveKeys(target, { "ca.pem": "" });
    expect(await mergeKeyTexts(target, {}, file)).toEqual([]);
    expect(() => requireKeyFile(file)).toThrow("is missing or has no key");
    expect([await mergeKeyTexts(target, texts, file), written]).toEqual([[], []]);
    expect(() => requireKeyFile(file)).not.toThrow();
    expect(await readKeyTexts(target, file)).toEqual({ "ca.pem": "", ...texts });
    // A folder can be neither read nor written as a file.
    expect(await readKeyTexts(target, folder)).toEqual({ "ca.pem": "" });
    expect(await mergeKeyTexts(target, texts, folder)).toMatchObject([{ subject: "keys" }]);
  }),
);

test(
  "a restore adds its keys beside the cluster's data, and names the secrets that stay locked",
  withFakes(async ({ target }) => {
    const path = join(newFolder(), "data");
    mkdirSync(path);
    writeFileSync(join(path, "meta.properties"), "cluster.id=west\n");
    target.stub({ describeLogDirs: async () => [{ path }] });
    target.add("_secrets");
    target.tables.set(
      "_secrets",
      [1, 2, 3].map((byte) => ({
        key: `secret${byte}`,
        value: JSON.stringify({ key: parseKeys(keyTextOf(byte))[0]?.id }),
      })),
    );
    const restoreKey = (byte: number) =>
      loadState(target, { items: {}, files: { "secrets.key": keyTextOf(byte) }, omitted: [] });
    await restoreKey(1);
    expect(readFileSync(join(`${path}-services`, "west", "secrets.key"), "utf8")).toBe(keyTextOf(1));
    expect((await restoreKey(2)).remarks).toMatchObject([
      { text: expect.stringContaining("the secrets secret3 (secrets.key) was not found in this cluster.") },
    ]);
  }),
);
