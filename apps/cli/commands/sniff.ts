// `blum sniff`: a proxy between clients and a cluster that shows their requests and responses.
import type { Logger, TlsMaterial } from "@blumfeld/core/base";
import { nearestName } from "@blumfeld/core/model/settings";
import { ApiKey, apis } from "@blumfeld/core/protocol";
import {
  type ConnectionFlags,
  namedBootstrap,
  profileOption,
  securityPropertiesOf,
} from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { Command } from "commander";
import type { Address } from "../sniff/addresses.ts";
import { ExchangePrinter } from "../sniff/exchange-printer.ts";
import { SniffingProxy } from "../sniff/sniffing-proxy.ts";

interface SniffFlags extends ConnectionFlags {
  readonly listen: string;
  readonly to?: string;
  readonly api?: string;
  readonly advertise?: string;
  readonly full?: boolean;
}

const examples = `
Examples:
  blum sniff --to kafka.example:9092                     then let clients connect to 127.0.0.1:9192
  blum sniff --to :9092 --api JoinGroup,SyncGroup,Heartbeat --full
  blum sniff --to :9092 --json | jq 'select(.ms > 100)'

Clients stay on the proxy wherever the cluster sends them: each broker gets a port here. Tokens, passwords and secret settings are never shown, and
records only as their size. Clients connect without TLS, and log in as ever; to a cluster with TLS the proxy speaks it by --command-config.`;

export function createSniffCommand(io: CliIo): Command {
  return new Command("sniff")
    .description("Show each request and response between clients and a cluster.")
    .option("--to <host:port>", "a broker to forward to (default: the profile's first)")
    .addOption(profileOption())
    .option("-l, --listen <host:port>", "where clients connect; port 0 takes a free one", "127.0.0.1:9192")
    .option("--api <names>", "only these requests, by name or number, separated by commas")
    .option("--advertise <host>", "the address that clients are told to connect to (default: the one that they used)")
    .option("--command-config <file>", "if the cluster uses TLS: a Java client's properties file; only ssl.* is used")
    .option("--full", "do not shorten long fields")
    .option("--json", "print one JSON object per line, with all fields in full")
    .addHelpText("after", examples)
    .action((flags: SniffFlags) => sniff(io, flags));
}

async function sniff(io: CliIo, flags: SniffFlags): Promise<void> {
  const to = flags.to ?? namedBootstrap(io, flags)?.split(",")[0];
  if (to === undefined)
    throw new CliFailure("no broker is named", "add --to <host:port> or --profile <name>", exitCode.usage);
  const keys = flags.api === undefined ? null : new Set(flags.api.split(",").map(apiKeyOf));
  const printer = new ExchangePrinter(io, { isJson: flags.json === true, isFull: flags.full === true });
  const listen = addressOf("--listen", flags.listen);
  const tls = await tlsOf(io, flags);
  const proxy = new SniffingProxy({
    listen,
    to: addressOf("--to", to),
    tls,
    advertisedHost: flags.advertise ?? null,
    printer,
    isWanted: (key) => keys === null || keys.has(key),
    nowMs: () => performance.timeOrigin + performance.now(),
    printProblem: (text) => io.error(`${text}\n`),
  });
  const stopped = new Promise<void>((resolve) => {
    io.onStopSignal(() => resolve());
  });
  try {
    const port = await proxy.start();
    io.error(`listening at ${listen.host}:${port}, forwarding to ${to}\n`);
    await stopped;
  } finally {
    proxy.close();
  }
}

/** Returns the function that supplies the TLS settings for connections to the cluster, or null if the cluster does not use TLS. */
async function tlsOf(io: CliIo, flags: SniffFlags): Promise<(() => TlsMaterial) | null> {
  if (flags.to !== undefined && (flags.commandConfig ?? flags.profile) === undefined) return null;
  const settings = securityPropertiesOf(io, flags);
  if (!/SSL$/i.test(settings["security.protocol"] ?? "")) return null;
  const [{ resolvePlaceholders, TlsSource }, { systemClock }] = await Promise.all([
    import("@blumfeld/host/security"),
    import("@blumfeld/host/process"),
  ]);
  const { pairs, problems } = resolvePlaceholders(new Map(Object.entries(settings)), { isSecret: () => true });
  if (problems.length > 0) throw new CliFailure(problems[0]!.message, null, exitCode.usage);
  const text = (name: string): string | null => pairs.get(name) ?? null;
  const say = (_fields: object, message: string): void => io.error(`${message}\n`);
  const logger: Logger = { debug() {}, info() {}, warn: say, error: say, child: () => logger };
  const source = TlsSource.from({ text, side: "client", clock: systemClock, logger, what: "the proxy" });
  if (!("problem" in source)) return () => source.now();
  throw new CliFailure(`${source.setting} ${source.problem}`, source.nextStep, exitCode.usage);
}

function addressOf(flag: string, text: string): Address {
  const match = /^(?:\[([^\]]+)\]|([^:]*)):?(\d+)$/.exec(text);
  const port = Number(match?.[3]);
  if (match !== null && port <= 65_535) return { host: match[1] ?? (match[2] || "127.0.0.1"), port };
  throw new CliFailure(`${flag} ${text} is not an address`, `write it as ${flag} 127.0.0.1:9092`, exitCode.usage);
}

function apiKeyOf(text: string): number {
  const wanted = text.trim().toLowerCase().replaceAll("_", "");
  const api = [...apis.values()].find(({ key, name }) => name.toLowerCase() === wanted || String(key) === wanted);
  if (api !== undefined) return api.key;
  const near = nearestName(text.trim(), Object.keys(ApiKey));
  const nextStep =
    near === null
      ? "docs/reference/compatibility.md lists all APIs: Produce, Fetch, Metadata …"
      : `did you mean ${near}?`;
  throw new CliFailure(`--api ${text} is not an API`, nextStep, exitCode.usage);
}
