// The syntax tree of statements. Expressions and queries are in `tree.ts`.
import type { Place } from "../errors.ts";
import type { SqlType } from "../types/type.ts";
import type { ExpressionNode, HintNode, QueryNode } from "./tree.ts";

/** The name of a table, function, column or the like, in its parts. The first ones, catalog and database, can be left out. */
export interface ObjectName {
  readonly path: readonly string[];
  readonly at: Place;
}

export type Options = ReadonlyMap<string, string>;

/** `text` is the statement as it was written, without the semicolon. */
export type Statement = StatementBody & { readonly at: Place; readonly text: string };

export type StatementBody =
  | { readonly kind: "query"; readonly query: QueryNode }
  | InsertNode
  | StatementSetNode
  | CreateNode
  | AlterNode
  | DropNode
  | ShowNode
  | ClientNode
  | OtherNode;

export type StatementOf<K extends StatementBody["kind"]> = Extract<Statement, { readonly kind: K }>;

export interface InsertNode {
  readonly kind: "insert";
  readonly target: ObjectName;
  readonly hints: readonly HintNode[];
  readonly isOverwrite: boolean;
  readonly partition: Partition;
  /** The columns of the table that the query fills. Null: all of them. */
  readonly columns: readonly ObjectName[] | null;
  readonly query: QueryNode;
  readonly onConflict: "ERROR" | "NOTHING" | "DEDUPLICATE" | null;
  readonly at: Place;
}

/** `EXECUTE STATEMENT SET BEGIN … END`. `BEGIN STATEMENT SET` and `END` alone are statements of their own. */
export interface StatementSetNode {
  readonly kind: "statementSet";
  readonly inserts: readonly InsertNode[];
}

/** The columns of a PARTITION clause: `(day = '2020-02-29', hour = 3)`. The value is null if only the column is named. */
export type Partition = readonly { readonly column: string; readonly value: ExpressionNode | null }[];

export interface ColumnNode {
  /** The name of the column. In ALTER TABLE it has several parts if it means a field of a row. */
  readonly path: readonly string[];
  readonly at: Place;
  /** The type of the column. Null for a computed column. */
  readonly type: SqlType | null;
  readonly computed: ExpressionNode | null;
  readonly metadata: { readonly key: string | null; readonly isVirtual: boolean } | null;
  readonly comment: string | null;
  /** Where ALTER TABLE puts the column, if FIRST or AFTER is written. */
  readonly position: "first" | { readonly after: ObjectName } | null;
}

export interface ConstraintNode {
  readonly name: string | null;
  readonly kind: "PRIMARY KEY" | "UNIQUE";
  readonly columns: readonly ObjectName[];
  readonly isEnforced: boolean | null;
  readonly at: Place;
}

export interface WatermarkNode {
  readonly column: ObjectName;
  readonly expression: ExpressionNode;
  readonly at: Place;
}

export interface SchemaNode {
  readonly columns: readonly ColumnNode[];
  /** The columns in `CREATE TABLE t (b, a) AS SELECT …`. They have no types, only names, and put the columns of the query into another order. */
  readonly names: readonly ObjectName[];
  readonly constraints: readonly ConstraintNode[];
  readonly watermarks: readonly WatermarkNode[];
}

export interface DistributionNode {
  readonly kind: "HASH" | "RANGE" | null;
  readonly buckets: number | null;
  readonly columns: readonly ObjectName[];
}

export type LikeFeature =
  "ALL" | "CONSTRAINTS" | "DISTRIBUTION" | "GENERATED" | "METADATA" | "OPTIONS" | "PARTITIONS" | "WATERMARKS";

export interface LikeNode {
  readonly source: ObjectName;
  readonly options: readonly {
    readonly merging: "INCLUDING" | "EXCLUDING" | "OVERWRITING";
    readonly feature: LikeFeature;
  }[];
}

interface TableBody {
  readonly name: ObjectName;
  readonly schema: SchemaNode;
  readonly comment: string | null;
  readonly distribution: DistributionNode | null;
  readonly partitionedBy: readonly ObjectName[];
  readonly options: Options;
}

interface Created {
  readonly name: ObjectName;
  readonly ifNotExists: boolean;
  readonly isTemporary: boolean;
}

type Container<Kind extends string> = Created & {
  readonly kind: Kind;
  readonly comment: string | null;
  readonly options: Options;
};

export type CreateNode =
  | (TableBody &
      Created & {
        readonly kind: "createTable";
        /** "always" is `REPLACE TABLE`, which needs the table to exist. "ifExists" is `CREATE OR REPLACE TABLE`, which does not. */
        readonly replaces: "never" | "always" | "ifExists";
        readonly like: LikeNode | null;
        readonly query: QueryNode | null;
        readonly queryText?: string;
      })
  | (Created & {
      readonly kind: "createView";
      readonly replaces: boolean;
      readonly columns: readonly ObjectName[] | null;
      readonly comment: string | null;
      readonly query: QueryNode;
      readonly queryText: string;
    })
  | (TableBody &
      Created & {
        readonly kind: "createMaterializedTable";
        readonly orAlter: boolean;
        readonly freshness: ExpressionNode | null;
        readonly refreshMode: "FULL" | "CONTINUOUS" | null;
        readonly startMode: { readonly kind: string; readonly value: ExpressionNode | null } | null;
        readonly query: QueryNode;
        readonly queryText: string;
      })
  | (Created & {
      readonly kind: "createFunction";
      readonly isSystem: boolean;
      readonly className: string;
      /** The word after LANGUAGE; null without it. "JAVASCRIPT" does not exist in Flink, and can be left out for a function in a file. */
      readonly language: "JAVA" | "SCALA" | "PYTHON" | "SQL" | "JAVASCRIPT" | null;
      readonly resources: readonly { readonly kind: "JAR" | "ARTIFACT"; readonly uri: string }[];
      readonly options: Options;
    })
  | Container<"createCatalog">
  | Container<"createDatabase">
  | (Created & {
      readonly kind: "createModel";
      readonly input: SchemaNode | null;
      readonly output: SchemaNode | null;
      readonly comment: string | null;
      readonly options: Options;
      readonly query: QueryNode | null;
    })
  | (Created & {
      readonly kind: "createConnection";
      readonly isSystem: boolean;
      readonly comment: string | null;
      readonly options: Options;
    });

/** What ALTER does to a table's columns and properties. */
export type TableChange =
  | { readonly change: "rename"; readonly to: ObjectName }
  | { readonly change: "renameColumn"; readonly from: ObjectName; readonly to: ObjectName }
  | { readonly change: "add" | "modify"; readonly schema: SchemaNode }
  | { readonly change: "dropColumns"; readonly columns: readonly ObjectName[] }
  | { readonly change: "dropPrimaryKey" | "dropWatermark" | "dropDistribution" }
  | { readonly change: "dropConstraint"; readonly name: ObjectName }
  | { readonly change: "addDistribution" | "modifyDistribution"; readonly distribution: DistributionNode }
  | {
      readonly change: "addPartitions";
      readonly ifNotExists: boolean;
      readonly partitions: readonly { readonly partition: Partition; readonly options: Options }[];
    }
  | { readonly change: "dropPartitions"; readonly ifExists: boolean; readonly partitions: readonly Partition[] }
  | { readonly change: "set"; readonly options: Options }
  | { readonly change: "reset"; readonly keys: readonly string[] };

interface Altered {
  readonly name: ObjectName;
  readonly ifExists: boolean;
}

type PropertyChange<Kind extends string> = Altered & {
  readonly kind: Kind;
  readonly change:
    | { readonly change: "set"; readonly options: Options }
    | { readonly change: "reset"; readonly keys: readonly string[] }
    | { readonly change: "rename"; readonly to: ObjectName }
    | { readonly change: "comment"; readonly text: string };
};

export type AlterNode =
  | (Altered & { readonly kind: "alterTable"; readonly change: TableChange })
  | (Altered & {
      readonly kind: "alterView";
      readonly change:
        | { readonly change: "rename"; readonly to: ObjectName }
        | { readonly change: "as"; readonly query: QueryNode; readonly queryText: string };
    })
  | (Altered & {
      readonly kind: "alterMaterializedTable";
      readonly change:
        | TableChange
        | { readonly change: "suspend" }
        | { readonly change: "resume"; readonly options: Options }
        | { readonly change: "refresh"; readonly partition: Partition }
        | { readonly change: "freshness"; readonly value: ExpressionNode }
        | { readonly change: "refreshMode"; readonly mode: "FULL" | "CONTINUOUS" }
        | { readonly change: "as"; readonly query: QueryNode; readonly queryText: string };
    })
  | PropertyChange<"alterCatalog">
  | PropertyChange<"alterDatabase">
  | PropertyChange<"alterModel">
  | PropertyChange<"alterConnection">
  | (Altered & {
      readonly kind: "alterFunction";
      readonly isTemporary: boolean;
      readonly isSystem: boolean;
      readonly className: string;
      readonly language: string | null;
    });

export interface DropNode {
  readonly kind: "drop";
  readonly object:
    | "table"
    | "view"
    | "materializedTable"
    | "database"
    | "catalog"
    | "function"
    | "model"
    | "connection";
  readonly name: ObjectName;
  readonly ifExists: boolean;
  readonly isTemporary: boolean;
  readonly isSystem: boolean;
  /** DROP DATABASE … CASCADE drops the database with everything in it. */
  readonly isCascade: boolean;
}

export interface LikeFilter {
  readonly isNegated: boolean;
  readonly ignoresCase: boolean;
  readonly pattern: string;
}

export type ListedObject =
  | "catalogs"
  | "databases"
  | "tables"
  | "views"
  | "materialized tables"
  | "functions"
  | "user functions"
  | "procedures"
  | "models"
  | "connections"
  | "modules"
  | "full modules"
  | "jars"
  | "jobs";

export type ShowNode =
  | {
      readonly kind: "show";
      readonly objects: ListedObject;
      readonly from: ObjectName | null;
      readonly like: LikeFilter | null;
    }
  | { readonly kind: "showColumns"; readonly table: ObjectName; readonly like: LikeFilter | null }
  | { readonly kind: "showPartitions"; readonly table: ObjectName; readonly partition: Partition }
  | { readonly kind: "showCurrent"; readonly object: "catalog" | "database" }
  | {
      readonly kind: "showCreate";
      readonly object: "table" | "view" | "materializedTable" | "catalog" | "model" | "connection";
      readonly name: ObjectName;
    }
  | {
      readonly kind: "describe";
      readonly object: "table" | "catalog" | "database" | "function" | "model" | "connection";
      readonly name: ObjectName;
      readonly isExtended: boolean;
    };

/** Statements about the session and its client: the current database, settings, modules, JAR files and jobs. */
export type ClientNode =
  | { readonly kind: "use"; readonly object: "catalog" | "database"; readonly name: ObjectName }
  | { readonly kind: "useModules"; readonly names: readonly ObjectName[] }
  | { readonly kind: "loadModule"; readonly name: ObjectName; readonly options: Options }
  | { readonly kind: "unloadModule"; readonly name: ObjectName }
  /** SET without a key shows all settings. */
  | { readonly kind: "set"; readonly key: string | null; readonly value: string | null }
  | { readonly kind: "reset"; readonly key: string | null }
  | { readonly kind: "addJar"; readonly path: string }
  | { readonly kind: "removeJar"; readonly path: string }
  | { readonly kind: "describeJob"; readonly job: string }
  | { readonly kind: "stopJob"; readonly job: string; readonly withSavepoint: boolean; readonly withDrain: boolean }
  | { readonly kind: "quit" }
  | { readonly kind: "help" }
  | { readonly kind: "clear" };

export type ExplainDetail = "ESTIMATED_COST" | "CHANGELOG_MODE" | "JSON_EXECUTION_PLAN" | "PLAN_ADVICE";

export type OtherNode =
  | { readonly kind: "explain"; readonly details: readonly ExplainDetail[]; readonly statement: Statement }
  | { readonly kind: "beginStatementSet" }
  | { readonly kind: "endStatementSet" }
  | { readonly kind: "executePlan"; readonly path: string }
  | {
      readonly kind: "compilePlan";
      readonly path: string;
      readonly ifNotExists: boolean;
      readonly isExecuted: boolean;
      readonly statement: Statement;
    }
  | { readonly kind: "call"; readonly name: ObjectName; readonly args: readonly ExpressionNode[] }
  | { readonly kind: "truncate"; readonly table: ObjectName }
  | { readonly kind: "delete"; readonly table: ObjectName; readonly where: ExpressionNode | null }
  | {
      readonly kind: "update";
      readonly table: ObjectName;
      readonly values: readonly { readonly column: ObjectName; readonly value: ExpressionNode }[];
      readonly where: ExpressionNode | null;
    }
  | {
      readonly kind: "analyze";
      readonly table: ObjectName;
      readonly partition: Partition;
      /** The columns for which ANALYZE TABLE computes statistics. Null: it only counts the rows. */
      readonly columns: readonly ObjectName[] | "all" | null;
    };
