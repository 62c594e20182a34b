// Finds the schema files of a project that the registry does not have yet.

import { besideOthers } from "@blumfeld/operations/desired/change-batches";
import type { AssumedSchema } from "@blumfeld/registry/assumed";
import type { RegistryClient } from "@blumfeld/registry/client";
import { fieldPathsOf } from "@blumfeld/sql/schema-columns";
import { CliFailure } from "@blumfeld/terminal/failure";
import { Registration } from "../schema/registration.ts";
import { registryOf } from "../schema/registry-connection.ts";
import { readSchemaFiles } from "../schema/schema-file.ts";
import { isModule, readTopicModule } from "../schema/topic-module.ts";
import { forEachFile, type LinkedFile, stagesOf, withUsedFiles } from "../schema/used-files.ts";
import type { SchemaChange } from "./column-checks.ts";
import { orObstacle } from "./obstacle.ts";
import { type Planning, pathIn } from "./project.ts";

/** Also returns the schemas that the changes will register. */
export async function schemaChanges({ flags, io, project }: Planning, connect = registryOf) {
  if (project.schemas.length === 0) return { changes: [], schemas: [] };
  // A variable that is left in the shell must not lead a deployment to another cluster's registry.
  const registry = await connect(io, flags, false);
  const paths = project.schemas.map((path) => pathIn(project, path));
  const others = paths.filter((path) => !isModule(path));
  const ofModules = await Promise.all(paths.filter(isModule).map(readTopicModule));
  const files = await withUsedFiles(
    [...(others.length > 0 ? readSchemaFiles(others) : []), ...ofModules.flat()],
    registry,
  );
  const registration = new Registration(registry, files);
  const stages = stagesOf(files);
  const assumed = new Map<LinkedFile, AssumedSchema>();
  const lists = await forEachFile(files, async (file): Promise<SchemaChange[]> => {
    const { subject, text, type } = file;
    let lostFields: readonly string[] = [];
    const planned = await orObstacle("schema", subject, async () => {
      const first = files.find((one) => one.subject === subject)!;
      if (first !== file) throw new CliFailure(`both ${first.path} and ${file.path} are for this subject`, "keep one");
      const { differences, version, warnings } = await registration.check(file);
      if (version !== null) return [];
      const action = (await registry.versions(subject)).length === 0 ? "create" : "change";
      if (action === "change") lostFields = await lostFieldsOf(file, registry);
      // The scripts are planned with it even if it is refused, so that they do not fail for the same reason.
      assumed.set(file, { subject, text, type, references: await file.resolved() });
      if (differences.length > 0)
        throw new CliFailure(differences.map(({ description, remedy }) => `${description} → ${remedy}`).join("\n"));
      await registration.checkWritable(file);
      const make = async (): Promise<void> => void (await registration.register(file));
      return [
        { action, kind: "schema", name: subject, details: [type], warnings, ...besideOthers(make, stages.get(file)) },
      ];
    });
    return planned.map((change) => ({ ...change, lostFields }));
  });
  return { changes: lists.flat(), schemas: files.flatMap((file) => assumed.get(file) ?? []) };
}

async function lostFieldsOf(file: LinkedFile, registry: RegistryClient): Promise<string[]> {
  const { references, text, type } = await registry.version(file.subject, "latest");
  const kept = new Set(fieldPathsOf(file.type, file.text, await file.resolved()));
  return fieldPathsOf(type, text, await registry.resolve(references)).filter((path) => !kept.has(path));
}
