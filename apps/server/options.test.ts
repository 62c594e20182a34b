// Tests how options become a node's settings: the defaults of a start without options, and which source wins if several set the same setting.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { logConfigDefaults, unlimited } from "@blumfeld/core/log";
import { slashed } from "@blumfeld/testing/support/slashed.ts";
import { afterAll, describe, expect, test } from "vitest";
import { brokerConfigFrom } from "./broker-config.ts";
import { logConfigFrom } from "./log-config.ts";
import { configureNode, parseAddress, SettingsRefused } from "./options.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-options-"));
afterAll(() => rmSync(folder, { recursive: true }));

function fileOf(...lines: string[]): string {
  const path = join(folder, `${lines.length}-${Math.random()}.properties`);
  writeFileSync(path, `${lines.join("\n")}\n`);
  return path;
}
const combined = [
  "process.roles=broker,controller",
  "node.id=7",
  "controller.quorum.voters=7@127.0.0.1:9093",
  "controller.listener.names=CONTROLLER",
  "listeners=PLAINTEXT://10.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "advertised.listeners=PLAINTEXT://broker.example:9092",
  "log.dirs=/data/a,/data/b",
];

describe("without anything", () => {
  const { settings, warnings } = configureNode({});
  test("one node, both roles, on 127.0.0.1:9092", () => {
    expect(warnings).toEqual([]);
    expect(settings.shape).toMatchObject({
      nodeId: 1,
      isBroker: true,
      isController: true,
      interBrokerListenerName: "PLAINTEXT",
    });
    expect(brokerConfigFrom(settings, []).listeners).toEqual([
      {
        name: "PLAINTEXT",
        host: "127.0.0.1",
        port: 9092,
        isInterBroker: true,
        advertisedHost: null,
        advertisedPort: null,
      },
    ]);
  });
  test("internal topics with one replica", () => {
    expect(settings.get("offsets.topic.replication.factor")).toBe(1);
    expect(settings.get("transaction.state.log.min.isr")).toBe(1);
  });
  test("a topic's log has Kafka's defaults", () => {
    expect(logConfigFrom(settings.topic(new Map()), true)).toEqual({
      ...logConfigDefaults,
      compressionLevels: { lz4: 9, zstd: 3 },
    });
  });
});

describe("with a file", () => {
  test("it alone counts", () => {
    const { settings } = configureNode({ propertiesFile: fileOf(...combined) });
    expect(settings.shape.nodeId).toBe(7);
    expect(settings.shape.logDirectories).toEqual(["/data/a", "/data/b"]);
    expect(settings.get("offsets.topic.replication.factor")).toBe(3);
    expect(brokerConfigFrom(settings, []).listeners[0]).toMatchObject({
      host: "10.0.0.1",
      advertisedHost: "broker.example",
    });
  });
  test("options win over it, properties over all", () => {
    const { settings } = configureNode({
      propertiesFile: fileOf(...combined),
      host: "127.0.0.1",
      port: 0,
      dataDirectory: folder,
      properties: { "num.partitions": 5, "node.id": 7 },
    });
    expect(settings.shape.logDirectories).toEqual([folder]);
    expect(settings.get("num.partitions")).toBe(5);
    const [listener] = brokerConfigFrom(settings, []).listeners;
    expect(listener).toMatchObject({ host: "127.0.0.1", port: 0, advertisedHost: null });
  });
  test("what is wrong is told at once, all of it", () => {
    const path = fileOf(...combined, "num.partitions=0", "log.segment.bytes=5");
    expect(() => configureNode({ propertiesFile: path })).toThrow(SettingsRefused);
    expect(() => configureNode({ propertiesFile: path })).toThrow(
      /num\.partitions=0 is below 1.*\nlog\.segment\.bytes=5 is below 1048576/,
    );
  });
});

test("a topic's settings become the log's, in its units", () => {
  const { settings } = configureNode({
    properties: { "log.flush.interval.messages": "9223372036854775807", "compression.gzip.level": 5 },
  });
  const overrides = new Map([
    ["cleanup.policy", "compact,delete"],
    ["compression.type", "uncompressed"],
    ["internal.segment.bytes", "4096"],
    ["retention.ms", "-1"],
  ]);
  expect(logConfigFrom(settings.topic(overrides), true)).toMatchObject({
    cleanupPolicy: { compact: true, delete: true },
    compressionType: "none",
    compressionLevels: { gzip: 5 },
    flushMessages: unlimited,
    retentionMs: -1,
    segmentBytes: 4096,
  });
});

test.each([
  ["127.0.0.1:9092", { host: "127.0.0.1", port: 9092 }],
  [":9092", { host: "127.0.0.1", port: 9092 }],
  ["0", { host: "127.0.0.1", port: 0 }],
  ["[::1]:9092", { host: "::1", port: 9092 }],
  ["localhost", null],
  ["host:port", null],
  ["host:70000", null],
])("the address %s", (text, expected) => {
  expect(parseAddress(text)).toEqual(expected);
});

describe("values that lie elsewhere (KIP-421)", () => {
  const provider = "org.apache.kafka.common.config.provider";
  const secrets = fileOf("password=pa-55", "threads=12");
  const jaas = "listener.name.plaintext.plain.sasl.jaas.config";
  const login = `M required user_alice="\${file:${slashed(secrets)}:password}";`;
  const declared = ["config.providers=file", `config.providers.file.class=${provider}.FileConfigProvider`];

  test("are read, in the file and in what the program says", () => {
    const propertiesFile = fileOf(...combined, ...declared, `${jaas}=${login}`);
    const { settings, warnings } = configureNode({
      propertiesFile,
      properties: { "num.io.threads": `\${file:${secrets}:threads}` },
    });
    expect(warnings).toEqual([]);
    expect(settings.textOfUnknown(jaas)).toBe('M required user_alice="pa-55";');
    expect(settings.get("num.io.threads")).toBe(12);
  });

  test("no password is the text of its placeholder: the node does not start, and says which lines are missing", () => {
    const refusal = (...lines: string[]): string => {
      try {
        configureNode({ propertiesFile: fileOf(...combined, ...lines) });
        return "";
      } catch (error) {
        expect(error).toBeInstanceOf(SettingsRefused);
        return (error as Error).message;
      }
    };
    const lines = /config\.providers=file and config\.providers\.file\.class=org\.apache\S+\.FileConfigProvider/;
    expect(refusal(`${jaas}=${login}`)).toMatch(lines);
    expect(refusal(`ssl.keystore.password=\${file:/etc/secrets:x}`)).toMatch(lines);
    expect(refusal(`plugin.password=${login}`)).toMatch(lines);
    // The unresolved placeholder is not a number, so the setting is refused. The message also says why the placeholder was not resolved.
    expect(refusal(`num.io.threads=\${file:/etc/secrets:x}`)).toMatch(lines);
    expect(refusal(...declared, `${jaas}=${login.replace(":password", ":passwort")}`)).toContain(
      "does not contain this key",
    );
  });

  test("other texts stay as they are, as in Kafka, with a warning", () => {
    const propertiesFile = fileOf(...combined, `broker.rack=\${env:RACK}`, `ssl.key.password=\${env:KEY}`);
    const { settings, warnings } = configureNode({ propertiesFile, properties: { "ssl.key.password": "given" } });
    expect(settings.get("broker.rack")).toBe(`\${env:RACK}`);
    expect(warnings.map(({ name }) => name)).toEqual(["broker.rack"]);
  });
});

describe("letters beyond ASCII, which Java takes for ISO 8859-1", () => {
  const jaas = "sasl.jaas.config";
  const lines = [...combined, `${jaas}=M required \\`, '  username="a" \\', '  password="Jäger";', "broker.rack=Süd"];
  test("are told with their line and the escape that both read alike; a secret is not", () => {
    const propertiesFile = fileOf(...lines);
    const { settings, warnings } = configureNode({ propertiesFile });
    expect(settings.given.formatValue(jaas)).toContain("Jäger");
    expect(warnings.map(({ name }) => name)).toEqual([jaas, "broker.rack"]);
    const [ofSecret, ofRack] = warnings.map(({ message }) => message);
    expect(ofSecret).toContain(`line ${combined.length + 3} of ${propertiesFile}`);
    expect(ofSecret).toContain("\\u00e4");
    expect(ofSecret).not.toContain("Jäger");
    expect(ofRack).toContain(`line ${combined.length + 4} of`);
    expect(ofRack).toContain("\\u00fc for ü");
  });

  test("are no matter where both read alike: in escapes, comments, ISO 8859-1 and files that say what they are", () => {
    const text = [...combined, "# für Süd", "! ä", "broker.rack=S\\u00fcd"].join("\n");
    const marked = `\ufeff${lines.join("\n")}`;
    for (const source of [text, Buffer.from(lines.join("\n"), "latin1"), marked, Buffer.from(marked, "utf16le")]) {
      const propertiesFile = join(folder, "alike.properties");
      writeFileSync(propertiesFile, source);
      const { settings, warnings } = configureNode({ propertiesFile });
      expect(warnings).toEqual([]);
      expect(settings.get("broker.rack")).toBe("Süd");
    }
  });
});
