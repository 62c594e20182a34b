// Tests that the nodes of `blum start --brokers` check records by the Schema Registry of the same command.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, Producer } from "@blumfeld/client";
import { RegistryClient } from "@blumfeld/registry/client";
import { expect, onTestFinished, test } from "vitest";
import { startCommand } from "../../support/service/started-command.ts";

const blum = fileURLToPath(new URL("../../../bin/blum", import.meta.url));

test("a node accepts the id of a registered schema, and refuses another", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-nodes-registry-"));
  const command = await startCommand(blum, folder, ["--listen", "0", "--brokers", "1", "--with", "registry"]);
  onTestFinished(async () => {
    await command.end("SIGTERM");
    rmSync(folder, { recursive: true, force: true });
  });
  const registry = new RegistryClient({ url: command.urls.registry });
  const { id } = await registry.register("numbers-value", { type: "AVRO", text: '"int"', references: [] });
  await using admin = new Admin({ bootstrapServers: command.bootstrap });
  await admin.createTopic({ name: "numbers", configs: { "confluent.value.schema.validation": "true" } });
  await using producer = new Producer({ bootstrapServers: command.bootstrap });
  const send = (schemaId: number) => producer.send({ topic: "numbers", value: Buffer.from([0, 0, 0, 0, schemaId, 2]) });
  await expect(send(id)).resolves.toMatchObject({ offset: 0 });
  await expect(send(id + 1)).rejects.toMatchObject({ code: "INVALID_RECORD" });
});
