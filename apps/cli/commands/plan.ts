// `blum plan` and `blum apply`: topics, settings, ACLs, users, teams and quotas of a cluster from one YAML file. `plan` shows the differences, `apply` makes
// the changes.

import { readFileSync } from "node:fs";
import { decodeText, errorMessage } from "@blumfeld/core/base";
import { aclChanges, quotaChanges, userChanges } from "@blumfeld/operations/desired/access-changes";
import { type DesiredState, parseDesiredState } from "@blumfeld/operations/desired/desired-state";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { settingChanges } from "@blumfeld/operations/desired/setting-changes";
import { teamChanges } from "@blumfeld/operations/desired/team-changes";
import { topicChanges } from "@blumfeld/operations/desired/topic-changes";
import { validated } from "@blumfeld/operations/desired/validation";
import { colors } from "@blumfeld/terminal/colors";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { Command } from "commander";

const examples = `
Examples:
  blum plan cluster.yaml                 what would be changed; exit code ${exitCode.drift} where anything would
  blum apply cluster.yaml

A file says what should be there:

  topics:
    orders: { partitions: 6, configs: { retention.ms: 86400000 } }
    old-orders: absent                   deleted, with its records
  acls:
    - allow User:alice read,describe topic:orders
  quotas:
    - { user: alice, producer_byte_rate: 1048576 }
  users:
    alice: { passwordVariable: ALICE_PASSWORD }
  teams:
    payments: { members: [alice], hosts: [db:5432], reads: [topic:orders] }

What it does not name is left alone. docs/operations.md has the rest.`;

export function createPlanCommand(io: CliIo): Command {
  return withConnection(new Command("plan").description("Show how a cluster differs from a YAML file."))
    .argument("<file>")
    .addHelpText("after", examples)
    .action(async (file: string, flags: ConnectionFlags) => {
      const desired = read(file);
      const changes = await withAdmin(io, flags, (admin) => changesOf(io, admin, desired));
      print(io, flags, changes, "needed; `blum apply` makes them");
      if (changes.length > 0) process.exitCode = exitCode.drift;
    });
}

export function createApplyCommand(io: CliIo): Command {
  return withConnection(new Command("apply").description("Change a cluster to match a YAML file."))
    .argument("<file>")
    .addHelpText("after", examples)
    .action((file: string, flags: ConnectionFlags) => apply(io, file, flags));
}

function read(file: string): DesiredState {
  return parseDesiredState(decodeText(readFileSync(file)), file);
}

type Admin = Parameters<PlannedChange["make"]>[0];

/** Finds what has to change so that the cluster is in the desired state. Changes of topics come first, because ACLs may refer to these topics. */
async function changesOf(io: CliIo, admin: Admin, desired: DesiredState): Promise<PlannedChange[]> {
  const lists = await Promise.all([
    topicChanges(admin, desired.topics),
    settingChanges(admin, "broker", desired.brokers),
    settingChanges(admin, "group", desired.groups),
    userChanges(admin, desired.users, io.environment),
    teamChanges(admin, desired.teams),
    aclChanges(admin, desired.acls, desired.absentAcls),
    quotaChanges(admin, desired.quotas),
  ]);
  return lists.flat();
}

async function apply(io: CliIo, file: string, flags: ConnectionFlags): Promise<void> {
  const desired = read(file);
  await withAdmin(io, flags, async (admin) => {
    const changes = await validated(admin, await changesOf(io, admin, desired));
    const hindered = changes.filter(({ obstacle }) => obstacle !== undefined);
    if (hindered.length > 0)
      throw new CliFailure(
        hindered.map(({ kind, name, obstacle }) => `${kind} ${name}: ${obstacle}`).join("\n"),
        "nothing was changed; `blum plan` shows everything that differs",
      );
    for (const [done, change] of changes.entries()) {
      try {
        await change.make(admin);
      } catch (error) {
        const reason = errorMessage(error);
        throw new CliFailure(
          `${change.kind} ${change.name}: ${reason}`,
          `${done} of ${changes.length} changes were made; apply the file again after correcting this`,
        );
      }
    }
    print(io, flags, changes, "made");
  });
}

const signs = { create: colors.green("+"), change: colors.yellow("~"), delete: colors.red("-") } as const;

function print(io: CliIo, flags: ConnectionFlags, changes: readonly PlannedChange[], done: string): void {
  const facts = changes.map(({ action, details, kind, name, obstacle }) => ({
    action,
    kind,
    name,
    details,
    obstacle: obstacle ?? null,
  }));
  report(io, flags, { changes: facts }, () => {
    if (changes.length === 0) return "the cluster matches the file\n";
    const lines = changes.map(({ action, details, kind, name, obstacle }) => {
      const rest = details.length === 0 ? "" : `  ${details.join(", ")}`;
      return `${signs[action]} ${kind} ${name}${rest}\n${obstacle === undefined ? "" : `    ${colors.red("cannot be made:")} ${obstacle}\n`}`;
    });
    return `${lines.join("")}${changes.length} ${changes.length === 1 ? "change" : "changes"} ${done}\n`;
  });
}
