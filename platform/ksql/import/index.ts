// Takes a ksqlDB service over, from its command topic. Nothing that ksqlDB has written is changed or deleted.
import { Admin, type ClientOptions } from "@blumfeld/client";
import { sideBySide } from "@blumfeld/core/base";
import { errorText } from "../base/errors.ts";
import { Catalog } from "../catalog/catalog.ts";
import { appendCommands, applicationIdOf, commandTopicOf, storedCatalog } from "../server/command-topic.ts";
import { type ImportContext, type ImportPlan, planImport } from "./import-plan.ts";
import { openOldCluster, succeeded } from "./old-cluster.ts";
import { ImportFailure } from "./old-commands.ts";

export type { ImportPlan };

export interface ImportOptions extends Omit<ImportContext, "catalog" | "cluster"> {
  readonly client: ClientOptions;
}

/** Works out what an import would do. It only reads the cluster. */
export async function prepareImport(options: ImportOptions): Promise<ImportPlan> {
  const { client, serviceId } = options;
  await using admin = new Admin(client);
  const catalog = (await storedCatalog(client, serviceId)) ?? Catalog.empty;
  return await planImport({ ...options, catalog, cluster: await openOldCluster(admin, client) });
}

/**
 * Registers the schemas, commits the offsets, and stores the commands of a plan. The commands come last, because a
 * running server starts a query as soon as it reads one.
 */
export async function performImport(plan: ImportPlan, { client, registry, serviceId }: ImportOptions): Promise<void> {
  await using admin = new Admin(client);
  for (const { schema, subject } of plan.changes.flatMap(({ effects }) => effects.register ?? []))
    await registry!.register(subject, schema);
  await sideBySide(
    plan.queries.filter(({ offsets }) => offsets.length > 0),
    async ({ id, offsets }) => succeeded(await admin.alterGroupOffsets(applicationIdOf(serviceId, id), offsets)),
  );
  const commands = plan.changes.map(({ command, id }) => ({ id, command: command! }));
  await appendCommands(client, serviceId, commands).catch((error: unknown) => {
    throw new ImportFailure(
      `the import may be incomplete: ${errorText(error)}`,
      `if the topic ${commandTopicOf(serviceId)} has nothing else that you need, delete it and import again`,
    );
  });
}
