// `blum plan` and `blum apply`: a cluster and the work of its services from one YAML file. `plan` shows the differences,
// and `apply` makes the changes.

import { withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { printChanges, shownChanges } from "../project/plan-text.ts";
import { type ProjectFlags, readProject } from "../project/project.ts";
import { applyProject, planProject } from "../project/project-plan.ts";

const examples = `
Examples:
  blum plan cluster.yaml                 what would be changed; exit code ${exitCode.drift} where anything would
  blum apply cluster.yaml
  blum apply . --profile prod            the blum.yaml of this folder, to the profile's cluster and services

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
  schemas: [schemas]
  connectors: { archive: archive.json }
  ksql: [totals.ksql]
  sql: [jobs.sql]
  lake: { orders: { interval: 60 } }

What it does not name is left alone, and the plan marks with ? what it has made earlier.
docs/apps/projects.md has the rest.`;

const fileHelp = "a YAML file, or a folder with a blum.yaml";

export function createPlanCommand(io: CliIo): Command {
  return withConnection(new Command("plan").description("Show how a cluster differs from a YAML file."))
    .argument("<file>", fileHelp)
    .addHelpText("after", examples)
    .action(async (file: string, flags: ProjectFlags) => {
      const project = readProject(file);
      const changes = await withAdmin(io, flags, (admin) => planProject({ io, flags, project }, admin));
      const command = changes.some(({ needsYes }) => needsYes) ? "blum apply --yes" : "blum apply";
      const isHindered = changes.some(({ obstacle }) => obstacle !== undefined);
      printChanges(io, flags, changes, `needed; \`${command}\` ${isHindered ? "would make none of" : "makes"} them`);
      if (shownChanges(changes).length > 0) process.exitCode = exitCode.drift;
    });
}

export function createApplyCommand(io: CliIo): Command {
  return withConnection(new Command("apply").description("Change a cluster to match a YAML file."))
    .argument("<file>", fileHelp)
    .option("-y, --yes", "also apply scripts that drop something or have warnings")
    .addHelpText("after", examples)
    .action((file: string, flags: ProjectFlags) => applyProject({ io, flags, project: readProject(file) }));
}
