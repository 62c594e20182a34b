// A project: the YAML file of `blum plan` and `blum apply`, and the files that it names.
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, extname, isAbsolute, join } from "node:path";
import { decodeText } from "@blumfeld/core/base";
import { type DesiredState, parseDesiredState } from "@blumfeld/operations/desired/desired-state";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import type { ServiceName } from "@blumfeld/terminal/connection/service-address";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { sinkNameOf, tableNameOf } from "../lake/topic-routes.ts";

export interface Project extends DesiredState {
  readonly file: string;
  readonly name: string;
}

export interface ProjectFlags extends ConnectionFlags {
  readonly yes?: boolean;
}

/** What each part of the planner works with. */
export interface Planning {
  readonly io: CliIo;
  readonly flags: ProjectFlags;
  readonly project: Project;
}

/** A folder stands for its `blum.yaml`. */
export function readProject(path: string): Project {
  const file = statSync(path).isDirectory() ? join(path, "blum.yaml") : path;
  if (!existsSync(file)) throw new CliFailure(`the folder ${path} has no blum.yaml`, "create it, or name the file");
  return { name: defaultNameOf(file), ...parseDesiredState(decodeText(readFileSync(file)), file), file };
}

/** The name of the file's folder. Several files in one folder are several projects. */
function defaultNameOf(file: string): string {
  const folder = basename(realpathSync(dirname(file)));
  const name = basename(file) === "blum.yaml" ? folder : `${folder}/${basename(file, extname(file))}`;
  return name.replace(/[^\p{L}\p{N}_./-]/gu, "_");
}

/** The names of all connectors that the file declares, or calls absent. */
export function connectorNamesOf({ connectors, lake, outbox }: Project): string[] {
  const sinks = [...lake].map(([topic, { table }]) => sinkNameOf(tableNameOf(topic, table)));
  return [...connectors.keys(), ...outbox.keys(), ...sinks];
}

/** The paths in a project's file are relative to that file. */
export const pathIn = ({ file }: Project, path: string): string =>
  isAbsolute(path) ? path : join(dirname(file), path);

/** The files and folders on which the plan depends. */
export function inputsOf(project: Project): string[] {
  const { connectors, file, ksql, schemas, sql } = project;
  const ofConnectors = [...connectors.values()].flatMap((one) => (one !== "absent" && "file" in one ? one.file : []));
  return [file, ...[...schemas, ...ofConnectors, ...ksql, ...sql].map((path) => pathIn(project, path))];
}

/** The services that the plan calls. */
export function servicesOf({ connectors, ksql, lake, outbox, schemas, sql }: Project): ServiceName[] {
  const counts: Record<ServiceName, number> = {
    registry: schemas.length,
    connect: connectors.size + outbox.size + lake.size,
    catalog: lake.size,
    sql: sql.length,
    ksql: ksql.length,
  };
  return (Object.keys(counts) as ServiceName[]).filter((name) => counts[name] > 0);
}
