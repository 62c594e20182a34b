// `blum start`: runs one node in this process until a signal stops it. With --brokers or --cores it runs several nodes, each in a process of its own.

import { collect, parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import type { RunningBroker, StartOptions } from "blumfeld";
import { Command, Option } from "commander";
import { loadServer, type Server } from "../base/load-server.ts";
import { LoadingBar } from "../base/loading-bar.ts";
import { onParentGone, onStopRequest, orphanMsMax } from "../base/stop-request.ts";
import { supervisedVariable } from "../base/supervised.ts";
import { rehearseIfCopied } from "../cluster/copied-folder.ts";
import { announce } from "../cluster/ready-line.ts";
import type { Nodes, SupervisorOptions } from "../cluster/supervisor.ts";
import { registryOfSupervisor } from "../cluster/supervisor-registry.ts";
import type { ConsoleDoor } from "../console/console-door.ts";
import { refuseFewerCores } from "../cores/core-directories.ts";
import { listenForStop } from "../kafka-scripts/stop-nodes.ts";
import { absentServiceWarning } from "../services/absent-service.ts";
import type { ServiceProcesses } from "../services/service-processes.ts";
import { type ServiceRow, serviceTable } from "../services/service-table.ts";
import type { Surroundings } from "../services/surroundings.ts";
import { withRestore } from "../standby/restore-options.ts";
import type { StartRestore } from "../standby/start-restore.ts";
import {
  coresConflicts,
  isHostDefault,
  nodeOf,
  optionsOf,
  type StartFlags,
  surroundingsOf,
  withAdvertised,
  withVariables,
} from "./start-options.ts";

const examples = `
Examples:
  blum start                                   one node, 127.0.0.1:9092, data in ./blumfeld-data
  blum start --listen 0.0.0.0:9092 --set advertised.listeners=PLAINTEXT://broker.example:9092
  blum start --config server.properties        the file that Apache Kafka would read
  blum start --memory --listen 0               nothing is kept; a free port
  blum start --secure                          encrypted, with logins: certificates and users are made here
  blum start --brokers 3                       three brokers, each a process: ports 9092, 9093, 9094
  blum start -c server.properties --cores all  a broker for each core of this machine
  blum start --with all                        with every service but the balancer
  blum start --with all --restore /mnt/backup  everything from a backup, on an empty machine
  blum start --apply . --watch                 develop a project: each save is applied, and restarts its workers
  blum start --demo                            a shop's events flow through a schema, connectors, SQL and Streams
  blum start --set log.retention.hours=24 --metrics :9400

SIGTERM, closing the terminal and the first Ctrl+C stop cleanly; the second Ctrl+C stops at once.
Every setting: docs/reference/configuration.md`;

/** The prefix of the console's settings in --set. */
const consolePrefix = "console.";

/**
 * If a node is told to stop during its start, it has this long to become ready and stop cleanly. After that the process just exits, because checking logs or
 * waiting for other controllers could take longer than a process supervisor waits. Nothing is lost by that: the node has not acknowledged anything yet.
 */
const startMsLeftMax = 3_000;

export function createStartCommand(io: CliIo, services: readonly ServiceRow[] = serviceTable): Command {
  const command = new Command("start")
    .description("Start a broker on this machine: a single node, or the node that --config describes.")
    .option("-c, --config <file>", "a server.properties file, as for Apache Kafka")
    .option(
      "-d, --data <directory>",
      "the data directory (the setting log.dirs; default ./blumfeld-data, and a separate one for --secure and --brokers)",
    )
    .option("-l, --listen <host:port>", "where clients connect; port 0 takes a free one (default 127.0.0.1:9092)")
    .option("-s, --set <name=value>", "a setting by its Kafka name; may be repeated", collect, [])
    .option("-m, --metrics <host:port>", "serve metrics for Prometheus at http://host:port/metrics")
    .option("--env", "also take settings from KAFKA_* variables, as the image apache/kafka does; they override --set")
    .option("--memory", "keep all data in memory; write nothing to disk")
    .option("--secure", "for development: SASL_SSL with certificates, users and ACLs that the first start creates")
    .option("--brokers <count>", "start a cluster of this many processes on this machine, in one data directory")
    .option("--no-balancer", "with --brokers: run no balancer")
    .addOption(
      new Option("--cores <count>", "a broker for each of this many cores, or all, from one set of settings").conflicts(
        [...coresConflicts],
      ),
    )
    .option("--with <services>", "start these services too, each in its own process: names separated by commas, or all")
    .option(
      "--eager-services",
      "start the services of --with at once, also those that could wait for their first request",
    )
    .option("--demo", "start services and a generated pipeline to look at; nothing is kept without --data")
    .option("--apply <path>", "start the services of this project, apply it as `blum apply` does, and run its workers")
    .option("--watch", "with --apply: after each save, apply the project with --yes and restart its workers")
    .option(
      "--services-host <host>",
      "where the services of --with listen; 0.0.0.0 opens them to other hosts (default 127.0.0.1, or the one address of --listen)",
    )
    .option("--no-console", "no address for the web console, which starts when a browser first asks for it")
    .option("--log-level <level>", "debug, info, warn, error or silent", "warn")
    .option("--json", "print the ready line as JSON")
    .addOption(
      new Option("--restore <place>", "first restore this backup: a folder, or s3://BUCKET/PREFIX").conflicts("demo"),
    );
  return withRestore(command)
    .addHelpText("after", examples)
    .action(async (typed: StartFlags) => {
      const chosen = typed.demo === true ? (await import("../demo/shop/demo-flags.ts")).withDemo(typed) : typed;
      const project = await projectOf(io, chosen);
      const flags = project?.startFlags(chosen) ?? chosen;
      if (flags.env === true && (flags.secure === true || flags.brokers !== undefined))
        throw new CliFailure(
          "--secure and --brokers create their own settings",
          "omit --env, and use --set",
          exitCode.usage,
        );
      if (flags.balancer === false && flags.brokers === undefined)
        throw new CliFailure("--no-balancer has no effect without --brokers", "omit it", exitCode.usage);
      if (flags.env !== true && Object.keys(io.environment).some((name) => name.startsWith("KAFKA_")))
        (await import("../image/image-variables.ts")).warnOfVariables(io);
      const forConsole = isConsoleWanted(flags) ? flags.set.filter((text) => text.startsWith(consolePrefix)) : [];
      const given = { ...flags, set: flags.set.filter((text) => !forConsole.includes(text)), forConsole };
      const beside = await servicesOf(io, given, services);
      if (project !== null) beside?.serve(project);
      const own = beside === null ? given : { ...given, set: beside.brokerSettings };
      warnOfAbsentServices(io, own);
      const restore = await restoreOf(io, flags);
      await listenForStop(io, flags.config ?? null);
      await ((flags.brokers ?? flags.cores) === undefined ? start : startNodes)(io, own, beside, restore);
    });
}

function warnOfAbsentServices(io: CliIo, flags: StartFlags): void {
  const hasBalancer = flags.brokers !== undefined && flags.balancer !== false;
  for (const setting of flags.set) {
    const warning = hasBalancer && setting.startsWith("balancer.") ? null : absentServiceWarning(setting);
    if (warning !== null) io.error(`warning: ${warning}\n`);
  }
}

/** Reads the project that --apply names. Without this option, returns null and loads no code for projects. */
async function projectOf(io: CliIo, flags: StartFlags) {
  if (flags.apply === undefined && flags.watch === true)
    throw new CliFailure("--watch has no effect without --apply", "add --apply PATH", exitCode.usage);
  if (flags.apply === undefined) return null;
  const { RunningProject } = await import("../project/running-project.ts");
  return new RunningProject(io, flags.apply, flags);
}

/** Reads the backup that --restore names. Without this option, returns null and loads no code for backups. */
async function restoreOf(io: CliIo, flags: StartFlags): Promise<StartRestore | null> {
  if (flags.restore !== undefined)
    return (await import("../standby/start-restore.ts")).StartRestore.open(io, flags.restore, flags);
  const idle = withRestore(new Command()).options.find((option) => option.attributeName() in flags);
  if (idle === undefined) return null;
  throw new CliFailure(`${idle.long} has no effect without --restore`, "add --restore PLACE", exitCode.usage);
}

/** Returns the services that --with names. Without this option, returns null and loads no code for services. */
async function servicesOf(
  io: CliIo,
  flags: StartFlags,
  services: readonly ServiceRow[],
): Promise<ServiceProcesses | null> {
  if (flags.with === undefined && (flags.servicesHost !== undefined || flags.eagerServices === true))
    throw new CliFailure(
      `${flags.eagerServices === true ? "--eager-services" : "--services-host"} has no effect without --with`,
      "name the services, as in --with all",
      exitCode.usage,
    );
  if (flags.with === undefined) return null;
  const { ServiceProcesses } = await import("../services/service-processes.ts");
  return new ServiceProcesses(io, { ...flags, with: flags.with }, services);
}

async function localCluster(flags: StartFlags, supervision: SupervisorOptions): Promise<Nodes> {
  if (flags.config !== undefined || flags.memory === true || flags.metrics !== undefined || flags.secure === true)
    throw new CliFailure(
      "--brokers creates its own nodes on disk",
      "omit --config, --memory, --metrics and --secure; the nodes' files are in --data",
      exitCode.usage,
    );
  const [server, { brokersDirectory }, { LocalCluster }] = await Promise.all([
    import("blumfeld"),
    import("../cluster/local-nodes.ts"),
    import("../cluster/local-cluster.ts"),
  ]);
  const { defaultHost, defaultPort } = server;
  const { dataDirectory = brokersDirectory(), host = defaultHost, port = defaultPort } = optionsOf(flags, server);
  const hasOwn = flags.balancer !== false && !/\bbalancer\b/.test(flags.with ?? "");
  const balancer = hasOwn ? flags.set.filter((text) => text.startsWith("balancer.")) : null;
  const properties = parsePairs(
    "--set",
    flags.set.filter((text) => !balancer?.includes(text)),
  );
  const say = (line: string): void => supervision.io.error(`${line}\n`);
  const options = { brokerCount: Number(flags.brokers), dataDirectory, host, port, properties, say };
  return LocalCluster.plan(options, { ...supervision, balancer, bothLoopbacks: isHostDefault(flags) });
}

async function machine(flags: StartFlags, supervision: SupervisorOptions): Promise<Nodes> {
  const [server, { coreCountOf, Machine }] = await Promise.all([import("blumfeld"), import("../cores/machine.ts")]);
  const count = coreCountOf(flags.cores!);
  const options = await withVariables(supervision.io, flags, optionsOf(flags, server));
  return Machine.plan(count, { ...withAdvertised(flags, options), bothLoopbacks: isHostDefault(flags) }, supervision);
}

/** Whether the user has set the node's listeners up, so that this command may have no way to log in there. */
const hasOwnSettings = (flags: StartFlags): boolean =>
  flags.config !== undefined || flags.env === true || flags.set.some((text) => text.startsWith("listeners="));

/** Runs a process for each broker, until a signal arrives. */
async function startNodes(
  io: CliIo,
  flags: StartFlags,
  services: ServiceProcesses | null,
  restore: StartRestore | null,
): Promise<void> {
  const supervision = { io, logLevel: flags.logLevel, registryUrl: services?.addressOf("registry") };
  const nodes = await (flags.cores === undefined ? localCluster : machine)(flags, supervision);
  let door: ConsoleDoor | null = null;
  const stop = async (): Promise<void> => {
    restore?.stop();
    await Promise.all([services?.stop(), door?.stop()]);
    await nodes.stop();
  };
  const stopped = new Promise<void>((resolve, reject) => {
    onStopRequest(io, (count) => {
      if (count > 1) {
        services?.killAll();
        door?.kill();
        for (const one of nodes.processes) one.kill();
        io.exit(exitCode.interrupted);
      }
      stop().then(resolve, reject);
    });
  });
  try {
    const started = await nodes.start();
    if (started === null) return await stopped;
    await rehearseIfCopied(io, started, { brokerCount: nodes.processes.length, hasServices: services !== null });
    await restore?.into(started);
    door = await consoleBeside(io, flags, started, services);
    announce(io, flags, { ...started, brokers: nodes.processes.length }, null, door);
    await services?.start(started, () => {
      for (const one of nodes.processes) one.tellRegistry();
    });
    await restore?.showWork(started, services);
  } catch (error) {
    await stop();
    throw error;
  }
  await stopped;
}

/**
 * Restores through a port that nobody knows. At the real address, the lost machine's clients would create topics and
 * join groups before the restore does. Returns false for a node that cannot be started like that.
 */
async function restoreAside(io: CliIo, flags: StartFlags, server: Server, restore: StartRestore): Promise<boolean> {
  if (hasOwnSettings(flags) || flags.memory === true) return false;
  const set = flags.set.filter((text) => !text.startsWith("advertised.listeners="));
  const { node, secure } = await nodeOf(io, { ...flags, set, listen: "127.0.0.1:0" }, server, restore);
  const logger = server.createProcessLogger({ level: flags.logLevel, isTerminal: io.isTerminal });
  const broker = await server.startBroker({ ...node, logger, metrics: null });
  await restore.into(surroundingsOf(broker, node, secure)).finally(() => broker.close());
  return true;
}

async function start(
  io: CliIo,
  flags: StartFlags,
  services: ServiceProcesses | null,
  restore: StartRestore | null,
): Promise<void> {
  const server = await loadServer();
  const { createProcessLogger, startBroker } = server;
  const logger = createProcessLogger({ level: flags.logLevel, isTerminal: io.isTerminal });
  const isRestoredAside = restore !== null && (await restoreAside(io, flags, server, restore));
  const { node, secure } = await nodeOf(io, flags, server, restore);
  const options: StartOptions = {
    ...node,
    logger,
    loggers: logger.loggers,
    schemaRegistryUrl: services?.addressOf("registry") ?? registryOfSupervisor(io),
  };
  // The nodes of `--brokers` all notice at the same time that their supervisor is gone, so none of them can hand its
  // partitions over to another.
  onParentGone(io, () => setTimeout(() => io.exit(exitCode.failed), orphanMsMax).unref());
  let isStopping = false;
  let door: ConsoleDoor | null = null;
  const stopped = new Promise<void>((resolve, reject) => {
    let broker: RunningBroker | null = null;
    let givingUp: NodeJS.Timeout | null = null;
    const giveUp = (): void => {
      if (broker !== null) return;
      io.error("stopped before the node was ready; the next start continues with the data on disk\n");
      io.exit(exitCode.ok);
    };
    const close = async (): Promise<void> => {
      restore?.stop();
      await Promise.all([services?.stop(), door?.stop()]);
      await broker?.close();
    };
    const stop = (): void => {
      if (broker === null) givingUp ??= setTimeout(giveUp, startMsLeftMax);
      else if (!isStopping) {
        isStopping = true;
        close().then(resolve, reject);
      }
    };
    let isStopWanted = false;
    onStopRequest(io, (count) => {
      isStopWanted = true;
      if (count > 1) {
        services?.killAll();
        door?.kill();
        io.exit(exitCode.interrupted);
      }
      stop();
    });
    const bar = new LoadingBar(io);
    const onProgress: StartOptions["onProgress"] = (progress) => bar.show(progress);
    // If the broker fails, for example because of a disk, close it before the command ends with the error. While it closes, it can still write to the disks
    // that work.
    const onFailure = (error: unknown): void => {
      const fail = (): void => reject(error);
      close().then(fail, fail);
    };
    const starting = startBroker({ ...options, onFailure, onProgress }).finally(() => {
      if (givingUp !== null) clearTimeout(givingUp);
    });
    starting
      .then(async (started) => {
        bar.end();
        broker = started;
        if (flags.memory !== true && io.environment[supervisedVariable] !== "1") refuseFewerCores(started.settings, 1);
        secure?.nameBootstrap(started.bootstrap);
        const surroundings = surroundingsOf(started, options, secure);
        if (io.environment[supervisedVariable] !== "1")
          await rehearseIfCopied(io, surroundings, { brokerCount: 1, hasServices: services !== null });
        if (!isRestoredAside) await restore?.into(surroundings);
        door = await consoleBeside(io, flags, surroundings, services);
        announce(io, flags, started, secure, door);
        if (isStopWanted) return stop();
        await services?.start(surroundings);
        await restore?.showWork(surroundings, services);
      }, reject)
      .catch(onFailure);
  });
  await (secure === null ? stopped : secure.renewUntil(stopped, logger));
}

/**
 * Whether `blum start` opens a port for the web console. It does not if the user declines the console, or if --with starts it already. With --config it does
 * not either: a node with a configuration file, as in production, listens only on the addresses in that file.
 */
function isConsoleWanted(flags: StartFlags): boolean {
  const isStarted = flags.with?.split(",").some((name) => ["console", "all"].includes(name.trim())) === true;
  return flags.console !== false && flags.config === undefined && !isStarted;
}

async function consoleBeside(
  io: CliIo,
  flags: StartFlags,
  surroundings: Surroundings,
  services: ServiceProcesses | null,
): Promise<ConsoleDoor | null> {
  if (!isConsoleWanted(flags)) return null;
  const { openConsoleDoor } = await import("../console/console-door.ts");
  return openConsoleDoor(io, flags, flags.forConsole ?? [], surroundings, services);
}
