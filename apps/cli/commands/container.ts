// `blum container`: what the container image runs as its main process, as its health check and when it is built.
import { readFileSync } from "node:fs";
import type { TlsMaterial } from "@blumfeld/core/base";
import type { CommandRow } from "@blumfeld/terminal/command-row";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { containerEnvironment, variablesOfFile } from "../image/image-environment.ts";
import { imageRoleIn, roleNameIn } from "../image/image-roles.ts";
import { dataFolder, mountedSettingsFile } from "../image/image-volumes.ts";
import { kafkaToolTable } from "../kafka-scripts/tool-table.ts";

const examples = `
Examples:
  blum container run                                       a node, or the service that the variables describe
  blum container run --with all --services-host 0.0.0.0    a node with all services
  blum container health                                    exit code 0 if that node or service is ready

docs/run/deployment/docker.md has the variables.`;

const healthMsMax = 5_000;
/** A health check carries no secret, and a certificate rarely names the loopback address. */
const anyServer: TlsMaterial = {
  identities: [],
  trusted: null,
  versionMin: "TLSv1.2",
  versionMax: "TLSv1.3",
  ciphers: null,
  clientAuth: "none",
  isHostChecked: false,
  isPeerUnverified: true,
};

export function createContainerCommand(io: CliIo, commandTable: readonly CommandRow[]): Command {
  const container = new Command("container")
    .description("The entry point and the health check of the container image.")
    .addHelpText("after", examples);
  container
    .command("run")
    .description("Start the node or the service that the environment variables describe.")
    .argument("[options...]", "further options of `blum start` or of `blum SERVICE start`")
    .option("--settings <file>", "a properties file of the ZooKeeper era, whose settings count as variables")
    .allowUnknownOption()
    .action(async (options: string[], { settings }: { readonly settings?: string }) => {
      const ofFile = settings === undefined ? {} : variablesOfFile(settings);
      const environment = containerEnvironment({ ...io.environment, ...ofFile }, options);
      const [name, ...args] = imageRoleIn(environment).args;
      const command = await commandTable
        .find((row) => row.name === name)!
        .load(withoutMonitoring({ ...io, environment }));
      for (const each of [command, ...command.commands]) each.copyInheritedSettings(container);
      await command.parseAsync([...args, ...options], { from: "user" });
    });
  container
    .command("health")
    .description("Exit with 0 if the node or the service of this container is ready, and with 1 otherwise.")
    .argument("[urls...]", "the pages to ask instead, such as http://127.0.0.1:8081/health")
    .option("--print-url", "print the page that would be asked, and do not ask it")
    .action(async (urls: string[], { printUrl }: { readonly printUrl?: boolean }) => {
      if (printUrl === true) return io.out(`${imageRoleIn(io.environment).healthUrl}\n`);
      for (const url of urls.length > 0 ? urls : [imageRoleIn(io.environment).healthUrl]) await checkHealth(url);
      io.out("ok\n");
    });
  container
    .command("settings")
    .description("Print the settings that the variables give a node, as a properties file. A service has none.")
    .action(() => printSettings(io));
  container
    .command("cub")
    .description("Wait until brokers or a service are ready, as the programs cub and ub of Confluent's images do.")
    .argument("<check>", "kafka-ready, sr-ready, kr-ready, connect-ready, ksql-server-ready, wait or zk-ready")
    .argument("[arguments...]", "such as -b kafka:9092 1 60 for one broker within 60 s, or HOST PORT SECONDS")
    .allowUnknownOption()
    .action(async (check: string, words: string[]) => {
      const { awaitReadiness } = await import("../image/image-readiness.ts");
      await awaitReadiness(io, check, words);
    });
  container
    .command("tools")
    .description("List the names of Kafka's tools, which the image has as programs.")
    .action(() => io.out(kafkaToolTable.map(({ name }) => `${name}\n`).join("")));
  return container;
}

async function printSettings(io: CliIo): Promise<void> {
  const environment = containerEnvironment(io.environment);
  if (roleNameIn(environment) !== "broker") return;
  const [{ imageNodeIn }, { formatProperties }] = await Promise.all([
    import("../image/image-start.ts"),
    import("@blumfeld/core/model/settings"),
  ]);
  const propertiesFile = mountedSettingsFile();
  // The start that follows prints the warnings.
  const { settings } = imageNodeIn({ ...io, environment, error: () => {} }, { propertiesFile });
  if (propertiesFile !== undefined) io.out(`${readFileSync(propertiesFile, "utf8")}\n`);
  else if (!settings.has("log.dirs")) settings.set("log.dirs", settings.get("log.dir") ?? dataFolder(environment));
  io.out(formatProperties([...settings], []));
}

/** Removes Confluent's interceptors, which only report to Control Center. Clients refuse all Java classes. */
function withoutMonitoring(io: CliIo): CliIo {
  const isMonitoring = ([name, value = ""]: [string, string | undefined]): boolean =>
    name.endsWith("_INTERCEPTOR_CLASSES") && /^io\.confluent\.monitoring\.[\w.]+$/.test(value);
  const pairs = Object.entries(io.environment);
  const names = pairs.filter(isMonitoring).map(([name]) => name);
  if (names.length === 0) return io;
  io.error(`blum: there is no Control Center, so these variables have no effect: ${names.join(", ")}\n`);
  return { ...io, environment: Object.fromEntries(pairs.filter((pair) => !isMonitoring(pair))) };
}

async function checkHealth(url: string): Promise<void> {
  const { callHttp, HttpClient } = await import("@blumfeld/host/http");
  const client = new HttpClient({ tls: () => anyServer });
  const trouble = await callHttp(url, { fetch: client.fetch, timeoutMs: healthMsMax, bytesMax: 200, isCutOff: true })
    .then(
      ({ ok, status, text }) => (ok ? null : `${status} ${text().trim()}`),
      (error: Error) => error.message,
    )
    .finally(() => client.close());
  if (trouble !== null) throw new CliFailure(`${url} is not ready: ${trouble}`, "see the container's log");
}
