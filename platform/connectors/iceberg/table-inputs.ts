// Decides for which of a task's partitions a table keeps offsets, so that its commits do not grow with other tables.
import { type Input, parseInputName } from "./input.ts";
import type { Context } from "./table-sink.ts";
import type { TargetTable } from "./target-table.ts";

/** The fields in which Debezium's envelope and Apache's DebeziumTransform name the table that a topic is made for. */
const sourceTableFields = ["source.table", "source.collection", "_cdc.source", "_cdc.target"];

/**
 * Whether a record's topic decides its table. Otherwise any topic may feed any table later, and a table that a restore
 * has set back needs its offsets in all of them to find the records that it lacks.
 */
export function isRoutedByTopic({ config, settings }: Pick<Context, "config" | "settings">): boolean {
  if (!settings.get("iceberg.tables.dynamic-enabled")) return false;
  const field = settings.get("iceberg.tables.route-field");
  if (sourceTableFields.some((one) => one === field)) return true;
  for (const alias of (config.transforms ?? "").split(",")) {
    const option = (name: string): string => config[`transforms.${alias.trim()}.${name}`]?.trim() ?? "";
    if (option("predicate") !== "") return false;
    // Another transform might choose the topic by the record's contents.
    if (!option("type").endsWith("RegexRouter"))
      return option("type").endsWith("InsertField$Value") && option("topic.field") === field;
  }
  return false;
}

export class TableInputs {
  readonly #isRoutedByTopic: boolean;
  /** The topics whose records this task has routed to each table. */
  readonly #routedTopics = new WeakMap<TargetTable, Set<string>>();

  constructor(context: Context) {
    this.#isRoutedByTopic = isRoutedByTopic(context);
  }

  onRouted(target: TargetTable, { topic }: Input): void {
    if (!this.#isRoutedByTopic) return;
    this.#routedTopics.set(target, (this.#routedTopics.get(target) ?? new Set<string>()).add(topic));
  }

  /** The topics of a table's offsets, where null means all. An offset that a table has once stored keeps moving. */
  topicsOf(target: TargetTable): ReadonlySet<string> | null {
    if (!this.#isRoutedByTopic) return null;
    const topics = new Set(this.#routedTopics.get(target));
    for (const name of target.offsets.keys()) topics.add(parseInputName(name).topic);
    return topics;
  }

  /** The table's share of the task's inputs, which are given by topic and partition. */
  of(target: TargetTable, inputs: ReadonlyMap<string, readonly Input[]>): Input[] {
    return [...(this.topicsOf(target) ?? inputs.keys())].flatMap((topic) => inputs.get(topic) ?? []);
  }
}
