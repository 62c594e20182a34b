// What would keep the tables of `blum lake add --database` from staying equal to their sources. The command refuses
// these before it creates anything.
import { loadBounds, type RestCatalog } from "@blumfeld/catalog/client";
import type { Admin } from "@blumfeld/client";
import { groupBy, readAhead } from "@blumfeld/core/base";
import { hintWord } from "@blumfeld/host/system";
import { writersOf } from "@blumfeld/iceberg/format";
import { CliFailure } from "@blumfeld/terminal/failure";
import { plainText } from "@blumfeld/terminal/plain-text";
import { literalPattern, type TableWay } from "./database-connectors.ts";

/** Throws if two tables would have one table in the lake or one topic. `isChosen`: the command has `--tables`. */
export function refuseClashes(ways: readonly TableWay[], isChosen: boolean): void {
  const sharing = (keyOf: (way: TableWay) => unknown) =>
    [...groupBy(ways, keyOf).values()].filter(({ length }) => length > 1);
  const ofCopies = sharing((way) => way.copy ?? way);
  // Kafka refuses a topic whose name differs from another only by `.` and `_`.
  const ofTopics = sharing(({ topic }) => topic.replaceAll(".", "_"));
  const [one, other] = ofCopies[0] ?? ofTopics[0] ?? [];
  if (one === undefined || other === undefined) return;
  const outcome =
    ofCopies.length > 0
      ? `would both become ${one.copy}, where their rows would be mixed`
      : `would have the topics ${one.topic} and ${other.topic}, which Kafka cannot tell apart`;
  const surplus = new Set([...ofCopies, ...ofTopics].flatMap((group) => group.slice(1).map(({ table }) => table)));
  const pattern = `(?-i)(?!(?:${[...surplus].map(literalPattern).join("|")})$).*`;
  const leaveOut = isChosen
    ? "leave one out of --tables, where a pattern that begins with (?-i) minds the case"
    : `leave out ${[...surplus].join(", ")} with --tables ${hintWord(pattern)}`;
  throw new CliFailure(
    plainText(`the tables ${one.table} and ${other.table} ${outcome}, so nothing was created`),
    plainText(`rename one of them, or ${leaveOut}`),
  );
}

/** Throws if a topic exists and is compacted. One whose settings the user may not see passes. */
export async function refuseCompacted(admin: Admin, ways: readonly TableWay[]): Promise<void> {
  const resources = ways.map(({ topic }) => ({ type: "topic", name: topic }) as const);
  const described = resources.length === 0 ? [] : await admin.describeConfigs(resources, { keys: ["cleanup.policy"] });
  for (const [index, { entries, error }] of described.entries()) {
    if (error !== null && !/UNKNOWN_TOPIC|AUTHORIZATION/.test(error.code)) throw error;
    const { topic } = ways[index]!;
    if (entries.some(({ name, value }) => name === "cleanup.policy" && value?.includes("compact")))
      throw new CliFailure(
        `the topic ${topic} is compacted, so its table could not follow TRUNCATE or a migration, and nothing was created`,
        `run blum topic alter ${topic} --set cleanup.policy=delete, or choose other topics with --name`,
      );
  }
}

/** Throws if one of `others`, which are connectors that exist, writes a table that the database would get. */
export async function refuseTaken(
  catalog: RestCatalog,
  ways: readonly TableWay[],
  others: readonly string[],
): Promise<void> {
  const existing = new Set(others.length === 0 ? [] : await catalog.tables());
  const load = async ({ copy, table }: TableWay) => ({
    copy,
    table,
    loaded: copy !== null && existing.has(copy) ? await catalog.load(copy) : null,
  });
  for await (const { copy, loaded, table } of readAhead(ways, load, loadBounds)) {
    const writer = loaded ? writersOf(loaded.metadata).find((name) => others.includes(name)) : undefined;
    if (writer !== undefined)
      throw new CliFailure(
        plainText(
          `${table} would become ${copy}, which the connector ${writer} writes already, so nothing was created`,
        ),
        "choose another namespace with --name",
      );
  }
}
