// What `npm run check -- compat` needs to know of a client. Each folder testing/commands/compat/<client>/ has a client.ts that exports it.
import type { FixtureRecord, FixtureTopic, RecordTrait } from "./fixture.ts";

/**
 * The steps of a run for a client's program:
 * - `check`: create and write the topics of the specification, read them back, and make the client's own checks
 * - `read`: read the topics of the specification, which other clients wrote
 * - `dump`: read the data directory of the broker, which has stopped
 */
export type Phase = "check" | "read" | "dump";

/** The JSON file that a client's program gets as its second argument. The first argument is the `Phase`. */
export type Specification = {
  bootstrap: string;
  /** The number of brokers in the cluster under test. */
  nodes: number;
  /** The data directory of the broker under test, or of the first of several; null if this machine cannot read it. */
  dataDir: string | null;
  /** The suffix of all topic and group names, so that several runs can use one broker. */
  tag: string;
  records: readonly FixtureRecord[];
  topics: readonly FixtureTopic[];
};

export type Program = { command: string; args: readonly string[]; env?: NodeJS.ProcessEnv; cwd?: string };

export type CompatClient = {
  /** The client's name on the command line. Unless `folder` is given, its folder has the same name. */
  readonly name: string;
  /**
   * The name of the client's folder, if several clients share this folder. The client's list of known differences is then in `known-differences-NAME.json`,
   * where NAME is the client's name.
   */
  readonly folder?: string;
  /** The codecs with which the client writes the test records. */
  readonly codecs: readonly string[];
  /** The kinds of test records that the client's interface cannot write. */
  readonly omits: readonly RecordTrait[];
  /**
   * How many partitions the client's topics have. Needed only for a client that cannot choose this itself, such as kcat, which has no admin interface and gets
   * topics with one partition.
   */
  readonly partitions?: number;
  /** Whether the client can set a record's timestamp. */
  readonly timestamps: boolean;
  readonly phases: readonly Phase[];
  readonly deadlineMs: number;
  /** Whether the client's checks expect a single node, because of the number of replicas, the data directory or the tools' output. */
  readonly isForOneNode?: boolean;
  /** Installs and builds the client's program in the cache. Throws an error that says what is missing. */
  prepare(): Promise<Program>;
  /** The program that runs one member of a group (`members/`), called with `consumer name=value …`; absent if the client has none. */
  readonly member?: (program: Program) => Program;
};

export const allCodecs = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
