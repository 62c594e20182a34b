// Tests that the doctor and the console name the certificates of a broker, a client and a connector before they expire.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectServiceOf } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { fileStreamSink } from "@blumfeld/connectors/file/file-sink.ts";
import { startConsole } from "@blumfeld/console";
import { startService } from "@blumfeld/service";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { certificateEndingAt } from "@blumfeld/testing/support/expiring-certificates.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { createAuthority } from "../secure/certificates.ts";

const soon = { timeout: 60_000 };

test("certificates that expire in two weeks are reported", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-certificates-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const fileWith = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const authority = await createAuthority(Date.now());
  const { certificate, privateKey } = await certificateEndingAt(Date.now() + 14 * 86_400_000, authority);
  const keystore = fileWith("own.pem", privateKey + certificate);
  const stores = {
    "ssl.keystore.location": keystore,
    "ssl.truststore.location": fileWith("ca.pem", authority.certificate),
  };
  await using broker = await startBroker({
    storage: "memory",
    metrics: { host: "127.0.0.1", port: 0 },
    properties: {
      ...stores,
      listeners: "SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
      "listener.security.protocol.map": "SSL:SSL,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "SSL",
      "ssl.client.auth": "required",
      "group.initial.rebalance.delay.ms": 0,
    },
  });
  const tls = { ca: authority.certificate, cert: certificate, key: privateKey };
  const common = { bootstrapServers: broker.bootstrap, port: 0, client: { tls } };
  await using worker = await startService(connectServiceOf([fileStreamSink]), {
    ...common,
    properties: { "schema.registry.ssl.keystore.location": keystore },
  });
  const connect = new ConnectClient({ url: worker.url });
  await connect.call("PUT", "/connectors/copy/config", {
    "connector.class": "FileStreamSink",
    topics: "in",
    file: join(folder, "copy.txt"),
    "value.converter.schema.registry.ssl.keystore.location": keystore,
    "unused.sslcert": fileWith("foreign.pem", certificate),
  });
  await expect.poll(() => worker.metrics.render(), soon).toContain("of the connector copy");
  expect(await worker.metrics.render()).not.toContain("unused.sslcert");
  const users = [`of ${broker.bootstrap} expires`, "location of Kafka Connect", "location of the connector copy"];

  const lines = Object.entries({ ...stores, "security.protocol": "SSL" }).map((pair) => pair.join("="));
  const cluster = ["-b", broker.bootstrap, "--command-config", fileWith("client.properties", lines.join("\n"))];
  const { out } = await runBlumWith({}, "doctor", ...cluster, "--sample", "0", "--metrics", broker.metricsUrl!);
  for (const user of ["a client of the listener SSL", ...users]) expect(out).toContain(user);

  await using web = await startConsole({ ...common, properties: { "blumfeld.connect.url": worker.url } });
  const checks = async () => JSON.stringify(await new ConsoleClient(web.url).get("api/checks"));
  for (const user of users) await expect.poll(checks, soon).toContain(user);

  await connect.call("DELETE", "/connectors/copy");
  await expect.poll(() => worker.metrics.render(), soon).not.toContain("of the connector copy");
});
