// Runs the metadata shell on a snapshot and compares its output with that of Apache Kafka 4.3's shell. testdata/kafka-metadata-shell.json has the commands in
// order, with their output.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FileDisk } from "@blumfeld/host/disk";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, expect, test } from "vitest";
import { writeMetadataSnapshot } from "../test-support/metadata-snapshot.ts";
import { loadMetadata } from "./load-metadata.ts";
import { metadataTree } from "./metadata-tree.ts";
import { MetadataShell, ShellProblem } from "./shell-commands.ts";

interface Step {
  readonly command: string;
  readonly output: string;
}

const folder = mkdtempSync(join(tmpdir(), "blumfeld-shell-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const snapshot = writeMetadataSnapshot(folder);
const steps = JSON.parse(
  readFileSync(new URL("testdata/kafka-metadata-shell.json", import.meta.url), "utf8"),
) as readonly Step[];

let printed = "";
const { image, provenance } = loadMetadata(new FileDisk(), snapshot);
const shell = new MetadataShell(metadataTree(image, provenance), (line) => {
  printed += `${line}\n`;
});

function typed(line: string): string {
  printed = "";
  try {
    shell.runLine(line);
  } catch (error) {
    if (!(error instanceof ShellProblem)) throw error;
    printed += `${error.message}\n`;
  }
  return printed;
}

test.each(steps)("$command", ({ command, output }) => {
  expect(typed(command)).toBe(output);
});

test("one command from the shell of the system, over a file or its folder", async () => {
  for (const path of [snapshot, folder])
    expect(await runBlumWith({}, "kafka-metadata-shell", "--snapshot", path, "ls", "/image/topics/byName")).toEqual({
      code: 0,
      error: "",
      out: "orders\nparcels\n",
    });
  const { code, error } = await runBlumWith({}, "kafka-metadata-shell", "--snapshot", folder, "cat", "/nope");
  expect([code, error]).toEqual([1, "blum: cat: /nope: no such file or directory.\n"]);
});

test("the Tab key goes on with paths", () => {
  expect(shell.completionsOf("/image/topics/byN")).toEqual(["/image/topics/byName"]);
  expect(shell.completionsOf("/image/topics/byName/")).toEqual([
    ...["/image/topics/byName/orders", "/image/topics/byName/parcels"],
  ]);
  expect(shell.completionsOf("/nope/")).toEqual([]);
});
