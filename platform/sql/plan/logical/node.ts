// The logical plan: what a query computes, as a tree of steps on tables. Expressions refer to the columns of a step's input by their indexes. In a join, the
// columns of the right side follow those of the left.

import type { ConnectedTable } from "../../connectors/connector.ts";
import type { Place } from "../../errors.ts";
import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import type { ProcessFunction } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import type { LookUpHint } from "../base/call-limits.ts";
import type { PlanColumn } from "../base/column.ts";
import type { RowsLater } from "../base/context.ts";
import type { MatchPlan } from "./match.ts";

interface Node {
  readonly columns: readonly PlanColumn[];
}

export interface SortColumn {
  readonly index: number;
  readonly isDescending: boolean;
  readonly nullsFirst: boolean;
}

/** Reads a table of the catalog: only the columns that its connector knows, without computed ones. */
export interface ScanNode extends Node {
  readonly kind: "scan";
  readonly table: ConnectedTable;
  /** The columns that are read, as indexes of the table's columns. */
  readonly reads: readonly number[];
  readonly at: Place;
}

/** The WATERMARK clause of a table. */
export interface WatermarkNode extends Node {
  readonly kind: "watermark";
  readonly input: LogicalNode;
  readonly timeColumn: number;
  /** The expression of the WATERMARK clause. Null: it is SOURCE_WATERMARK(), so the source sends the watermarks itself. */
  readonly watermark: TypedExpression | null;
}

export interface ValuesNode extends Node {
  readonly kind: "values";
  readonly rows: readonly Row[];
}

export interface ProjectNode extends Node {
  readonly kind: "project";
  readonly input: LogicalNode;
  readonly expressions: readonly TypedExpression[];
}

export interface FilterNode extends Node {
  readonly kind: "filter";
  readonly input: LogicalNode;
  /** The conditions of the filter, which keeps the rows for which all of them are true. */
  readonly conditions: readonly TypedExpression[];
}

export interface AggregateNode extends Node {
  readonly kind: "aggregate";
  readonly input: LogicalNode;
  /** The columns of GROUP BY. The result begins with them, followed by a column for each of `calls`. */
  readonly groupBy: readonly number[];
  /**
   * GROUPING SETS: the columns of each set, as indexes of `groupBy`. Between the columns of `groupBy` and of `calls`, the result then has a column with the
   * GROUPING_ID of the row's set. Null: there is only a plain GROUP BY.
   */
  readonly sets: readonly (readonly number[])[] | null;
  readonly calls: readonly AggregateCall[];
  /** The time to live from the hint STATE_TTL, in milliseconds; null without this hint. */
  readonly ttlMs: number | null;
}

export type JoinKind = "inner" | "left" | "right" | "full" | "semi" | "anti";

export interface JoinNode extends Node {
  readonly kind: "join";
  readonly type: JoinKind;
  readonly left: LogicalNode;
  readonly right: LogicalNode;
  readonly conditions: readonly TypedExpression[];
  /**
   * For a join with FOR SYSTEM_TIME AS OF: computes a time from each left row. The join then uses the right table as it was at that time. Null: an ordinary
   * join.
   */
  readonly asOf: TypedExpression | null;
  /** The times to live from the hints STATE_TTL for both sides of the join, in milliseconds; null without a hint. */
  readonly ttlMs: readonly [left: number | null, right: number | null];
  /** The hint LOOKUP for the table on the right side of the join; null if there is none. */
  readonly lookUp: LookUpHint | null;
}

export interface UnionNode extends Node {
  readonly kind: "union";
  readonly inputs: readonly LogicalNode[];
}

/** A call with OVER: an aggregate function, or one such as ROW_NUMBER or LAG that depends on where a row stands among the others. */
export type OverCall =
  | { readonly kind: "aggregate"; readonly call: AggregateCall }
  | {
      readonly kind: "place";
      readonly name: "ROW_NUMBER" | "RANK" | "DENSE_RANK" | "PERCENT_RANK" | "CUME_DIST" | "NTILE" | "LAG" | "LEAD";
      readonly args: readonly TypedExpression[];
    };

export interface OverNode extends Node {
  readonly kind: "over";
  readonly input: LogicalNode;
  readonly partitionBy: readonly number[];
  readonly orderBy: readonly SortColumn[];
  /**
   * The rows around the current one that the function uses. Null: the default frame, from the first row of the partition to the last one whose ORDER BY values
   * equal those of the current row.
   */
  readonly frame: OverFrame | null;
  /** The calls with OVER. The result has the input's columns, followed by a column for each call. */
  readonly calls: readonly OverCall[];
  readonly at: Place;
}

export interface OverFrame {
  readonly unit: "ROWS" | "RANGE";
  /**
   * The distance from the current row to the first row of the frame: negative for PRECEDING, 0 for CURRENT ROW, infinite for UNBOUNDED. ROWS counts rows, and
   * RANGE measures the difference of the ORDER BY values.
   */
  readonly from: number;
  readonly to: number;
  /** Both distances as decimal texts, because a number holds only about 16 of their digits. */
  readonly exact?: { readonly from: string; readonly to: string };
}

export interface WindowSpec {
  /** How rows get their windows. `ROWS`: an earlier step has done this, and the windows are in the columns `bounds`. */
  readonly kind: "TUMBLE" | "HOP" | "CUMULATE" | "SESSION" | "ROWS";
  /** The column whose time decides on a row's windows: a time attribute, or in batch mode any timestamp. */
  readonly timeColumn: number;
  /** The size of a window. SESSION: the gap after which a session ends. */
  readonly sizeMs: number;
  /** HOP: the time from the start of a window to the start of the next one. CUMULATE: by how much each window is longer than the one before. */
  readonly stepMs: number;
  readonly offsetMs: number;
  /** SESSION only: the columns of PARTITION BY. Rows with different values in them never share a session. */
  readonly partitionBy: readonly number[];
  /** Only for the kind `ROWS`: the columns that contain the start and the end of each row's window. */
  readonly bounds?: readonly [start: number, end: number];
}

/** TUMBLE(TABLE …), HOP, CUMULATE or SESSION in FROM. The result has the input's columns, followed by `window_start`, `window_end` and `window_time`. */
export interface WindowTableNode extends Node {
  readonly kind: "windowTable";
  readonly input: LogicalNode;
  readonly window: WindowSpec;
}

/** GROUP BY with a window. The result has the columns of `groupBy`, one for each of `calls`, and then `window_start`, `window_end` and `window_time`. */
export interface WindowAggregateNode extends Node {
  readonly kind: "windowAggregate";
  readonly input: LogicalNode;
  readonly window: WindowSpec;
  readonly groupBy: readonly number[];
  readonly calls: readonly AggregateCall[];
}

export interface SortNode extends Node {
  readonly kind: "sort";
  readonly input: LogicalNode;
  readonly orderBy: readonly SortColumn[];
  readonly offset: number;
  /** The number of rows that LIMIT allows. Infinity: there is no LIMIT. */
  readonly limit: number;
  /**
   * The columns that a correlated subquery compares with the outer row; empty for all other queries. The subquery runs only once for all outer rows. So OFFSET
   * and LIMIT are applied separately to each group of rows with equal values in these columns.
   */
  readonly partitionBy: readonly number[];
  readonly at: Place;
}

/** A table function or UNNEST: joins each row with the rows that the function makes of it. */
export interface CorrelateNode extends Node {
  readonly kind: "correlate";
  readonly input: LogicalNode;
  /** The function's name, for EXPLAIN. */
  readonly name: string;
  readonly args: readonly TypedExpression[];
  readonly rowsOf: (args: Row) => Iterable<Row>;
  /** For an asynchronous function, this is called instead of `rowsOf`. */
  readonly later?: RowsLater;
  /**
   * The conditions of ON. The table function makes rows from each row of `input`. The conditions are checked for the row of `input` together with each of the
   * rows made from it.
   */
  readonly conditions: readonly TypedExpression[];
  /** Whether rows for which the function makes no rows are kept, with nulls, as in a LEFT JOIN. */
  readonly keepsAll: boolean;
}

/** TO_CHANGELOG turns each change into an inserted row that names the kind of the change in a column. FROM_CHANGELOG does the reverse. */
export interface ChangelogNode extends Node {
  readonly kind: "toChangelog" | "fromChangelog";
  readonly input: LogicalNode;
  /** `toChangelog`: the text for each kind of change. `fromChangelog`: the kind of change for each text. */
  readonly names: ReadonlyMap<string, string>;
  /** `fromChangelog`: the input's column that names the kind of change. */
  readonly operation: number;
  /** The columns of the input that are part of the result. */
  readonly taken: readonly number[];
}

export interface MatchPlanNode extends Node {
  readonly kind: "match";
  readonly input: LogicalNode;
  readonly partitionBy: readonly number[];
  readonly orderBy: readonly SortColumn[];
  readonly match: MatchPlan;
}

/**
 * Turns the changes of a table into a full changelog, in which each update has the old and the new row. This is needed if a source sends only the new row of an
 * update, or may send a change twice.
 */
export interface NormalizeNode extends Node {
  readonly kind: "normalize";
  readonly input: LogicalNode;
  /** The columns of the primary key. */
  readonly key: readonly number[];
  /** In batch mode: the table's name, and the columns with its connector's `upsertOrigin`. */
  readonly origin?: { readonly tableName: string; readonly columns: readonly number[] };
}

/** A Top-N, such as ROW_NUMBER() <= 10: keeps the rows from number `first` to number `last` of each partition. */
export interface RankNode extends Node {
  readonly kind: "rank";
  readonly input: LogicalNode;
  readonly partitionBy: readonly number[];
  readonly orderBy: readonly SortColumn[];
  /** The numbers of the first and last row that are kept. The first row of a partition has the number 1. */
  readonly first: number;
  readonly last: number;
  /** Whether the result has the row's number as a column behind those of the input. */
  readonly hasNumber: boolean;
}

/** A process table function: a function of the user that works on whole tables. */
export interface ProcessNode extends Node {
  readonly kind: "process";
  readonly inputs: readonly LogicalNode[];
  readonly name: string;
  readonly partitionBy: readonly (readonly number[])[];
  /** The column of each input that the argument `on_time` names. Null: the call has no such argument. */
  readonly timeColumns: readonly number[] | null;
  readonly create: () => ProcessFunction;
  /** Whether the function also withdraws rows that it has sent. */
  readonly hasChanges: boolean;
}

export type LogicalNode =
  | ProcessNode
  | ScanNode
  | NormalizeNode
  | RankNode
  | WatermarkNode
  | ValuesNode
  | ProjectNode
  | FilterNode
  | AggregateNode
  | JoinNode
  | UnionNode
  | OverNode
  | WindowTableNode
  | WindowAggregateNode
  | SortNode
  | CorrelateNode
  | ChangelogNode
  | MatchPlanNode;
