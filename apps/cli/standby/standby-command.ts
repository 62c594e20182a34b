// `blum standby`: follows another cluster at the same offsets, and switches to this one. In every subcommand, --bootstrap
// names the cluster that is or becomes the standby, and --from the other one.

import { counted, version } from "@blumfeld/core/base";
import { type ClusterRole, clusterRoles } from "@blumfeld/core/model";
import { limitHeapGrowth } from "@blumfeld/host/process";
import { Cluster } from "@blumfeld/standby/base";
import { prepareStandby } from "@blumfeld/standby/role";
import { Standby } from "@blumfeld/standby/standby";
import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { withYes } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Argument, Command } from "commander";
import { runUntilStopped } from "../services/run-until-stopped.ts";
import {
  type KeyFileFlags,
  keyFilesOf,
  type SelectionFlags,
  type SourceFlags,
  selectionOf,
  sourceOptionsOf,
  withKeyFiles,
  withSelection,
  withSource,
} from "./flags.ts";
import { type PromoteFlags, runDrill, runPromote } from "./run-promote.ts";
import { type ReverseFlags, runReverse } from "./run-reverse.ts";
import { type RoleFlags, runRole } from "./run-role.ts";
import { runSwitch, type SwitchFlags } from "./run-switch.ts";
import { loggerOf, type RunningFlags, serveMetrics, watchCertificates, withRunning } from "./running.ts";
import { showStatus } from "./standby-status.ts";
import { addStateCommands } from "./stored-status.ts";

const examples = `
Examples:
  blum standby start --from kafka1:9092 -b new1:9092    new1 follows all topics of kafka1
  blum standby status -b new1:9092                      how much a switch would lose
  blum standby drill -b new1:9092                       checks that a switch would work
  blum standby promote -b new1:9092 --yes               switches without loss
  blum standby promote -b new1:9092 --force --yes       switches although the source is gone
  blum standby reverse --from new1:9092 -b old1:9092    old1 becomes the standby of new1
  blum standby switch --from new1:9092 -b old1:9092     old1 catches up, and becomes the primary again

--bootstrap always names the cluster that is or becomes the standby. Status and drill have the exit code 1 at a problem.`;

interface StartFlags extends ConnectionFlags, SourceFlags, KeyFileFlags, SelectionFlags, RunningFlags {}

const closeMsMax = 10_000;
/** V8 counts the copied batches as growth of the small heap, and by default collects all garbage three times a second. */
const heapGrowthPercent = 400;

export function createStandbyCommand(io: CliIo): Command {
  const standby = new Command("standby")
    .description(
      "A standby: read-only topics that follow another cluster at the same offsets, until you switch to them.",
    )
    .addHelpText("after", examples);
  const add = (
    name: string,
    description: string,
    source = "the source (default: those that the standby was started with)",
  ): Command => withSource(withConnection(standby.command(name).description(description)), source);
  withRunning(
    withSelection(add("start", "copy records, topics, groups' offsets and ACLs until Ctrl+C", "the cluster to follow")),
  ).action((flags: StartFlags) => start(io, flags));
  add("status", "how much a switch would lose, in records and seconds").action((flags: SourceFlags) =>
    showStatus(io, flags),
  );
  withSelection(add("drill", "check that a switch would work, and change nothing"), "the standby's").action(
    (flags: PromoteFlags) => runDrill(io, flags),
  );
  withYes(withSelection(add("promote", "make the topics writable"), "the standby's"))
    .option("--force", "do not ask the source; what is not copied yet is lost")
    .option("--ignore-consumers", "switch although groups have members in the source; they read some records twice")
    .action((flags: PromoteFlags) => runPromote(io, flags));
  withYes(withSelection(add("reverse", "let the old cluster follow the one that was promoted", "the promoted cluster")))
    .option("--keep <folder>", "where to save the records that only the old cluster has", "only-in-old-cluster")
    .action((flags: ReverseFlags) => runReverse(io, flags));
  withYes(
    withSelection(
      add(
        "switch",
        "copy what is missing, and make this cluster the primary; also the way back",
        "the present primary",
      ),
      "the standby's",
    ),
  )
    .option("--ignore-consumers", "switch although groups have members in the source; they read some records twice")
    .option("--keep <folder>", "where to save the records that only this cluster has", "only-in-old-cluster")
    .action((flags: SwitchFlags) => runSwitch(io, flags));
  withYes(withConnection(standby.command("role").description("show or change whether the cluster's services may act")))
    .addArgument(new Argument("[role]", "the new role").choices(clusterRoles))
    .action((role: ClusterRole | undefined, flags: RoleFlags) => runRole(io, role, flags));
  for (const command of standby.commands)
    if (["start", "drill", "promote", "switch"].includes(command.name())) withKeyFiles(command);
  addStateCommands(standby, io, "standby");
  return standby;
}

async function start(io: CliIo, flags: StartFlags): Promise<void> {
  const options = {
    source: await sourceOptionsOf(io, flags),
    target: await clientOptionsOf(io, flags),
    selection: selectionOf(flags),
    keyFiles: keyFilesOf(flags),
    copiesAcls: flags.acls,
    logger: loggerOf(io, flags),
  };
  limitHeapGrowth(heapGrowthPercent);
  const page = await serveMetrics(flags);
  const certificates = watchCertificates({ source: options.source, standby: options.target }, options.logger, page);
  try {
    await runUntilStopped(io, {
      async start(fail) {
        const source = new Cluster(options.source);
        const target = new Cluster(options.target);
        await prepareStandby({ ...options, source, target }).finally(() =>
          Promise.all([source.close(), target.close()]),
        );
        const standby = await Standby.start(options);
        standby.ended.catch(fail);
        page?.show("standby", standby);
        return standby;
      },
      closeMsMax: () => closeMsMax,
      ready({ status: { sourceAddress, topicCount } }, readyMs) {
        const metrics = page?.url ?? null;
        if (topicCount === 0)
          io.error(
            "blum: no topic follows yet. If the source has topics, check that --from names it, and --bootstrap the standby\n",
          );
        if (flags.json === true)
          return io.out(`${JSON.stringify({ ready: true, topicCount, metrics, readyMs, version })}\n`);
        if (metrics !== null) io.out(`Metrics: ${metrics}\n`);
        io.out(
          `Standby ${version} ready: ${options.target.bootstrapServers} follows ${counted(topicCount, "topic")} of ${sourceAddress}\n`,
        );
      },
    });
  } finally {
    certificates.close();
    await page?.close();
  }
}
