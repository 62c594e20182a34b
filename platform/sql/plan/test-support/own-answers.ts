// Cases in which Blumfeld's answer is not Flink's, besides those that are marked as Flink's faults. Tests of their own compare what must be the same:
// see plan.golden.system.test.ts and session/async-functions.golden.ts.

export const ownAnswers: ReadonlySet<string> = new Set([
  // LISTAGG over HOP: Flink lists the values in the order of a hash table.
  "window-014",
  "window-019",
  // Flink's means and deviations keep the errors of a retracted NaN or huge number.
  "aggregate-006",
  "aggregate-018",
  "aggregate-022",
  "aggregate-038",
  "aggregate-042",
  // Flink refuses PATTERN (A | B), and Blumfeld supports it.
  "M2-016",
  // Cases with asynchronous functions, whose results come later and from other threads.
  "steps-async-scalar",
  "steps-async-table",
  "async-calc-condition",
  "async-correlate-catalog-func",
  // Blumfeld deletes the old row of a left join before it inserts the new one. Flink lets the sink replace it by its key.
  "steps-join-with-condition",
  // A query has constant rows and reads a table. Blumfeld sends the constant rows first, and Flink sends them between the table's rows.
  "join-duplicate-emission-bug",
]);

/**
 * Test programs that are stopped halfway with a savepoint, and whose results up to then depend on when watermarks come. Flink's own tests send a watermark now
 * and then, but the recorded cases send one after each row.
 */
export const earlyWatermarks: ReadonlySet<string> = new Set([
  "changelog-normalize-upsert-filter-watermark",
  "over-aggregate-bounded-non-partitioned-rows-with-out-of-order-records",
  "process-partitioned-named-timers-restore",
  "window-join-inner-tumble-event-time",
  "window-join-left-tumble-event-time",
]);
