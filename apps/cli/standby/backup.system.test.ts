// The commands around an encrypted backup, as a user types them.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Producer } from "@blumfeld/client";
import { blum, newCluster, newFolder, run, slow } from "@blumfeld/testing/support/standby-lab.ts";
import { expect, test } from "vitest";

const refusal = (text: string, code = 1) => ({ code, error: expect.stringContaining(text) });

function passphrase(text: string): string[] {
  const file = join(newFolder(), "passphrase.txt");
  writeFileSync(file, text);
  return ["--passphrase-file", file];
}

async function shop(): Promise<string> {
  const bootstrapServers = await newCluster();
  await using producer = new Producer({ bootstrapServers });
  await producer.send({ topic: "orders", value: "tulips" });
  return bootstrapServers;
}

test("an encrypted backup is continued, checked and restored only with its passphrase", slow, async () => {
  const [east, west] = await Promise.all([shop(), newCluster()]);
  const place = newFolder();
  const start = ["backup", "start", place, "--once", "-b", east];
  const restore = ["restore", place, "--yes", "-b", west];
  await blum(...start, ...passphrase("four words in line\n"));
  expect(readFileSync(join(place, "000001", "0000000000.backup")).includes("tulips")).toBe(false);
  for (const command of [start, ["backup", "list", place], ["backup", "verify", place], restore]) {
    const files = readdirSync(place, { recursive: true });
    expect(await run(...command)).toMatchObject(refusal("no passphrase was given"));
    expect(await run(...command, ...passphrase("other words"))).toMatchObject(refusal("the passphrase is wrong"));
    expect(readdirSync(place, { recursive: true })).toEqual(files);
    await blum(...command, ...passphrase("\ufefffour words in line\r\n"));
  }
  expect(await blum("consume", "orders", "--exit", "-b", west)).toBe("tulips\n");
});

test("a plain backup takes no passphrase, lists its exact times, and loses a generation on request", slow, async () => {
  const place = newFolder();
  const start = ["backup", "start", place, "--once", "-b", await shop()];
  await blum(...start);
  expect(await run(...start, "--full", ...passphrase("words"))).toMatchObject(refusal("is not encrypted"));
  await blum(...start, "--full");
  await blum(...start);
  expect(await run("backup", "remove", place, "first")).toMatchObject(refusal("not the number", 2));
  expect(await blum("backup", "remove", place, "1")).toContain("Nothing was changed");
  expect(await blum("backup", "remove", place, "1", "--yes")).toContain("Removed generation 1");
  const { generations } = JSON.parse(await blum("backup", "list", place, "--json"));
  const [{ from, until }] = generations;
  expect(generations).toMatchObject([{ generation: 2, exactTimes: [from, until] }]);
  expect(await blum("backup", "list", place)).toContain(`decide:\n  ${from}\n  ${until}\n`);
  rmSync(join(place, "000002", "0000000001.backup"));
  expect(await run("backup", "list", place)).toMatchObject(refusal("its newest files are gone"));
});
