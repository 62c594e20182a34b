// What this package does differently from Kafka Streams, because hardly anybody wants what Kafka Streams does there. Each difference has a switch.
import { checkNames } from "./option-checks.ts";

/**
 * Each option is a behaviour of this package that differs from Kafka Streams. True: this package's behaviour, which the option's description names first.
 * False: that of Kafka Streams.
 */
export interface Differences {
  /**
   * `groupByKey({ name })` keeps the serdes of the stream. In Kafka Streams, `groupByKey` with a name uses the application's default serdes instead. Default:
   * true.
   */
  readonly namedGroupsKeepSerdes: boolean;
  /**
   * In a left or outer join of streams, a late record waits for a match until the grace period is over. Kafka Streams immediately sends it without a match, and
   * once more with the match if one comes. Default: true.
   */
  readonly lateRecordsWaitForMatch: boolean;
  /**
   * A record that has waited for a match in vain is sent without headers. Kafka Streams gives it the headers of the unrelated record that has moved the time
   * on. Default: true.
   */
  readonly unmatchedRecordsHaveNoHeaders: boolean;
  /**
   * In a left join of a stream with a versioned table and a grace period, a record of the stream may have no key. It is then joined with null instead of a row
   * of the table, and the result is sent. In Kafka Streams, such a record ends the application with an error. Default: true.
   */
  readonly joinsWithGraceAcceptNullKeys: boolean;
  /**
   * `EmitStrategy.onWindowClose` sends every window that closes. Kafka Streams looks for closed windows when the store may have dropped them already, and
   * loses some. Default: true.
   */
  readonly everyClosedWindowIsSent: boolean;
  /**
   * The result of a window that is sent when the window closes has no headers. Kafka Streams gives it the headers of the record whose time closed the window,
   * although that record is not in the window. Default: true.
   */
  readonly closedWindowsHaveNoHeaders: boolean;
  /**
   * `Suppressed.untilWindowCloses` sends a sliding window once. Kafka Streams sends the window when its last millisecond begins, and once more if a record
   * changes it in that millisecond. Default: true.
   */
  readonly slidingWindowsAreSentOnce: boolean;
  /**
   * If true: when a row of a table changes, an aggregate over the table's rows subtracts exactly the value that it had added for this
   * row. If false, it subtracts something else in these cases, as Kafka Streams does:
   *
   * - for a new aggregate, its initial value
   * - after a join of tables whose sides change together, a row that the join never sent
   * - for a new sliding window, the value of another window
   * - for a session whose records all have the same time, nothing
   * - after `suppress`, a value that was never sent
   *
   * Default: true.
   */
  readonly replacedValuesAreExact: boolean;
  /**
   * Windows, joins of streams, `suppress` and timers by stream time go on after a restart with the time that they had
   * reached. In Kafka Streams they begin without a time, so a late record can open a closed window again. Default: true.
   */
  readonly timesSurviveRestarts: boolean;
  /**
   * When its tables are at rest, a join of tables has exactly the rows that they give. Kafka Streams may keep a row that is
   * gone, if rows change again before the join has seen their last change. Default: true.
   */
  readonly joinsDeleteRowsThatAreGone: boolean;
  /**
   * True: a cogroup may have several inputs whose keys were changed and whose groups have no name. Each of these inputs gets a repartition topic of its own.
   * Kafka Streams refuses a cogroup with more than one such input. Default: true.
   */
  readonly cogroupsNameTheirInputs: boolean;
  /**
   * The optimization "merge.repartition.topics" never changes a program's results. In Kafka Streams it can change them, because it replaces several repartition
   * topics by a single earlier one:
   *
   * - The single topic has no records without a key, even if later operations need them.
   * - Processors and joins with global tables that came before a replaced topic may now come after the single one, although they may change keys or types.
   * - Streams that are merged after the single topic may have different numbers of partitions, so that equal keys do not come together.
   *
   * Default: true.
   */
  readonly mergedTopicsKeepResults: boolean;
  /**
   * Windowed aggregates drop records whose value is null, and count them as dropped, as aggregates without windows do. In Kafka Streams, windowed aggregates
   * include these records. Default: false, because a program in Java with the same topics would have other results.
   */
  readonly windowsLeaveOutNull: boolean;
  /**
   * A record joins a session if it comes exactly one inactivity gap after the session's end. In Kafka Streams it does not join if another key has already had a
   * record at this time. Default: false, because a program in Java with the same topics would have other sessions.
   */
  readonly sessionsLastFullGap: boolean;
  /**
   * The filter of a table sends a deletion only for a row that has passed it before. To know this, it needs the old rows, so the table that is being filtered
   * is stored. In Kafka Streams, if the table that is being filtered is not stored, the filter sends a deletion for each change that does not pass it. Default:
   * false, because a program in Java that reads the results would see other records.
   */
  readonly filtersDeleteOnlyTheirRows: boolean;
  /**
   * A table ignores a record that is older than the key's present row, and counts it as dropped. To know the row's time, the table is kept in a state store. In
   * Kafka Streams, the record that comes last replaces the row, whatever its time is. Default: false, so that the table has the same rows as in a Java program
   * that reads the same topics. Versioned tables do not need this option, because they store each version of a row with its time.
   */
  readonly tablesIgnoreOlderRecords: boolean;
  /**
   * Whether a foreign-key join finds a row whose value is encoded in zero bytes, such as an empty text. Kafka Streams treats this row as missing. Default:
   * false, because with true the messages between the two tables differ from those of a program in Java.
   */
  readonly emptyForeignValuesCount: boolean;
}

/**
 * Which differences from Kafka Streams are switched on. "none": no difference. This is needed only if the application takes turns with one in Java, and both
 * must always give the same results. The bytes in their topics are compatible in any case.
 */
export type DifferencesOption = "none" | Partial<Differences>;

const defaults: Differences = {
  namedGroupsKeepSerdes: true,
  lateRecordsWaitForMatch: true,
  unmatchedRecordsHaveNoHeaders: true,
  joinsWithGraceAcceptNullKeys: true,
  everyClosedWindowIsSent: true,
  closedWindowsHaveNoHeaders: true,
  slidingWindowsAreSentOnce: true,
  replacedValuesAreExact: true,
  timesSurviveRestarts: true,
  joinsDeleteRowsThatAreGone: true,
  cogroupsNameTheirInputs: true,
  mergedTopicsKeepResults: true,
  windowsLeaveOutNull: false,
  sessionsLastFullGap: false,
  filtersDeleteOnlyTheirRows: false,
  tablesIgnoreOlderRecords: false,
  emptyForeignValuesCount: false,
};

export function differencesOf(option: DifferencesOption = {}): Differences {
  const names = Object.keys(defaults) as (keyof Differences)[];
  if (option !== "none") checkNames("differences", option, names);
  const switches = names.map((name) => [name, option === "none" ? false : (option[name] ?? defaults[name])]);
  return Object.fromEntries(switches) as Differences;
}
