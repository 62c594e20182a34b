// `kafka-reassign-partitions`: moves replicas according to JSON files: proposes, starts, checks, lists and cancels moves, and throttles them.
import type { Admin } from "@blumfeld/client";
import type { PlannedMove } from "@blumfeld/operations/cluster/reassignment-plan";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { MoveThrottle } from "@blumfeld/terminal/move-throttle";
import type { Command } from "commander";
import { actionOf, type KafkaToolFlags, kafkaTool, required, withController } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { readJson, readPartitions } from "./partition-json.ts";
import {
  anyDirectory,
  printDirectoryMoves,
  startDirectoryMoves,
  throttleDirectoryMoves,
  type WantedDirectory,
  wantedDirectoriesOf,
} from "./replica-directories.ts";

interface ReassignFlags extends KafkaToolFlags {
  readonly topicsToMoveJsonFile?: string;
  readonly brokerList?: string;
  readonly reassignmentJsonFile?: string;
  readonly throttle?: string;
  readonly replicaAlterLogDirsThrottle?: string;
  readonly timeout: string;
  readonly additional?: boolean;
  readonly preserveThrottles?: boolean;
  readonly disableRackAware?: boolean;
  readonly disallowReplicationFactorChange?: boolean;
}

interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  /** Replicas that must be in a certain log directory. For all other replicas, the broker chooses the directory. */
  readonly directories?: readonly WantedDirectory[];
}

export function createKafkaReassignPartitionsCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-reassign-partitions", "Move topic partitions between replicas.", ["server"])
    .option("--generate", "propose a new assignment of partitions")
    .option("--execute", "start the reassignments in a file")
    .option("--verify", "show the progress of the reassignments, and remove the throttle when they are complete")
    .option("--list", "list reassignments in progress")
    .option("--cancel", "cancel the reassignments in a file")
    .option("--topics-to-move-json-file <file>", 'a file such as {"topics": [{"topic": "foo"}], "version": 1}')
    .option("--broker-list <0,1,2>", "with --generate: the brokers to assign partitions to")
    .option(
      "--reassignment-json-file <file>",
      'a file such as {"version": 1, "partitions": [{"topic": "foo", "partition": 0, "replicas": [1], "log_dirs": ["any"]}]}',
    )
    .option("--throttle <bytes>", "limit the movement between brokers to this many bytes per second")
    .option(
      "--replica-alter-log-dirs-throttle <bytes>",
      "limit the movement between a broker's log directories to this many bytes per second",
    )
    .option("--timeout <ms>", "how long to wait for moves between log directories to start, in milliseconds", "10000")
    .option("--additional", "start although other reassignments are in progress")
    .option("--preserve-throttles", "do not change throttles")
    .option("--disable-rack-aware", "accepted; proposals assign the brokers in turn");
  return withController(tool, true)
    .option("--disallow-replication-factor-change", "refuse a change of the number of replicas")
    .action((flags: ReassignFlags) => run(io, flags));
}

async function run(io: CliIo, flags: ReassignFlags): Promise<void> {
  const action = actionOf({ ...flags }, ["generate", "execute", "verify", "list", "cancel"]);
  await withAdmin(io, flags, async (admin) => {
    if (action === "generate") return generate(io, admin, flags);
    if (action === "list") return list(io, admin);
    const wanted = wantedOf(required(flags.reassignmentJsonFile, "reassignment-json-file"));
    if (action === "execute") return execute(io, admin, flags, wanted);
    if (action === "verify") return verify(io, admin, flags, wanted);
    return cancel(io, admin, flags, wanted);
  });
}

function wantedOf(path: string): Place[] {
  return readPartitions(path).map((given) => {
    const { partition, replicas, topic } = given;
    if (Array.isArray(replicas) && replicas.length > 0 && replicas.every((id) => Number.isSafeInteger(id)))
      return { topic, partition, replicas, directories: wantedDirectoriesOf(given, replicas) };
    throw new CliFailure(`${path}: ${topic}-${partition} needs a list "replicas" of broker ids`);
  });
}

function fileText(places: readonly Place[]): string {
  const partitions = places.map(({ directories, partition, replicas, topic }) => {
    return { topic, partition, replicas, log_dirs: replicas.map((id) => pathOf(directories, id)) };
  });
  return JSON.stringify({ version: 1, partitions });
}

function pathOf(directories: readonly WantedDirectory[] | undefined, brokerId: number): string {
  return directories?.find((directory) => directory.brokerId === brokerId)?.path ?? anyDirectory;
}

/** Adds the replicas' current log directories, so that a rollback can move the replicas back to them. */
async function withDirectories(admin: Admin, places: readonly Place[]): Promise<Place[]> {
  const described = await admin.describeLogDirs([...new Set(places.flatMap(({ replicas }) => replicas))]);
  return places.map((place) => {
    const { partition, topic } = place;
    const isOfPlace = (replica: { topic: string; partition: number; isFuture: boolean }): boolean =>
      replica.topic === topic && replica.partition === partition && !replica.isFuture;
    const here = described.filter(({ replicas }) => replicas.some(isOfPlace));
    return { ...place, directories: here.map(({ brokerId, path }) => ({ topic, partition, brokerId, path })) };
  });
}

async function placesNow(admin: Admin, topics: readonly string[]): Promise<Place[]> {
  const described = await admin.describeTopics([...new Set(topics)]);
  return described.flatMap(({ error, name, partitions }) => {
    if (error !== null) throw error;
    return partitions.map(({ partition, replicas }) => ({ topic: name, partition, replicas }));
  });
}

function nameOf({ partition, topic }: Pick<Place, "topic" | "partition">): string {
  return `${topic}-${partition}`;
}

async function generate(io: CliIo, admin: Admin, flags: ReassignFlags): Promise<void> {
  const path = required(flags.topicsToMoveJsonFile, "topics-to-move-json-file");
  const { topics } = readJson(path) as { readonly topics?: readonly { readonly topic: string }[] };
  if (!Array.isArray(topics)) throw new CliFailure(`${path} has no list "topics"`);
  const brokers = required(flags.brokerList, "broker-list")
    .split(",")
    .map((id) => parseWhole("--broker-list", id.trim(), 0));
  const now = await placesNow(
    admin,
    topics.map(({ topic }) => topic),
  );
  const proposed = now.map((place, index): Place => {
    if (place.replicas.length > brokers.length)
      throw new CliFailure(
        `Unable to replicate the partition ${place.replicas.length} time(s): The target replication factor of ${place.replicas.length} cannot be reached because only ${brokers.length} broker(s) are registered.`,
      );
    return { ...place, replicas: place.replicas.map((_, at) => brokers[(index + at) % brokers.length]!) };
  });
  io.out(
    `Current partition replica assignment\n${fileText(await withDirectories(admin, now))}\n\nProposed partition reassignment configuration\n${fileText(proposed)}\n`,
  );
}

async function execute(io: CliIo, admin: Admin, flags: ReassignFlags, wanted: readonly Place[]): Promise<void> {
  const under = await admin.listReassignments();
  if (under.length > 0 && flags.additional !== true)
    throw new CliFailure(
      "Cannot execute because there is an existing partition assignment.",
      "use --additional to override this and create a new partition assignment in addition to the existing one",
    );
  const all = await placesNow(
    admin,
    wanted.map(({ topic }) => topic),
  );
  const now = wanted.map((place) => {
    const found = all.find((one) => nameOf(one) === nameOf(place));
    if (found === undefined)
      throw new CliFailure(`The proposed assignment contains non-existent partitions: ${nameOf(place)}`);
    return found;
  });
  io.out(
    `Current partition replica assignment\n\n${fileText(await withDirectories(admin, now))}\n\nSave this to use as the --reassignment-json-file option during rollback\n`,
  );
  const changed = wanted.filter(({ replicas }, at) => replicas.length !== now[at]!.replicas.length);
  if (flags.disallowReplicationFactorChange === true && changed.length > 0)
    throw new CliFailure(
      `The replication factor of ${changed.map(nameOf).join(", ")} would change`,
      "name as many replicas as the partition has now, or omit --disallow-replication-factor-change",
    );
  const moves = wanted.map((place, at): PlannedMove => ({ ...place, from: now[at]!.replicas }));
  if (flags.throttle !== undefined) {
    const bytes = parseWhole("--throttle", flags.throttle, 1);
    await new MoveThrottle(admin, moves).replaceThrottle(bytes);
    io.out(
      `Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.\nThe inter-broker throttle limit was set to ${bytes} B/s\n`,
    );
  }
  const directories = directoriesOf(wanted);
  if (flags.replicaAlterLogDirsThrottle !== undefined) {
    const bytes = parseWhole("--replica-alter-log-dirs-throttle", flags.replicaAlterLogDirsThrottle, 1);
    await throttleDirectoryMoves(admin, [...new Set(directories.map(({ brokerId }) => brokerId))], bytes);
    io.out(`The replica-alter-dir throttle limit was set to ${bytes} B/s\n`);
  }
  const timeoutMs = parseWhole("--timeout", flags.timeout, 0);
  for (const { error } of await admin.alterReassignments(wanted)) if (error !== null) throw error;
  io.out(
    `Successfully started partition reassignment${wanted.length === 1 ? "" : "s"} for ${wanted.map(nameOf).join(",")}\n`,
  );
  await startDirectoryMoves(io, admin, directories, timeoutMs);
}

function directoriesOf(wanted: readonly Place[]): WantedDirectory[] {
  return wanted.flatMap(({ directories }) => directories ?? []);
}

async function verify(io: CliIo, admin: Admin, flags: ReassignFlags, wanted: readonly Place[]): Promise<void> {
  const [under, now] = await Promise.all([
    admin.listReassignments(),
    placesNow(
      admin,
      wanted.map(({ topic }) => topic),
    ),
  ]);
  io.out("Status of partition reassignment:\n");
  let isDone = true;
  for (const place of wanted) {
    const found = now.find((one) => nameOf(one) === nameOf(place));
    if (under.some((move) => nameOf(move) === nameOf(place))) {
      isDone = false;
      io.out(`Reassignment of partition ${nameOf(place)} is still in progress.\n`);
    } else if (found?.replicas.join() === place.replicas.join())
      io.out(`Reassignment of partition ${nameOf(place)} is completed.\n`);
    else
      io.out(
        `There is no active reassignment of partition ${nameOf(place)}, but replica set is ${found?.replicas.join(",") ?? "none"} rather than ${place.replicas.join(",")}.\n`,
      );
  }
  if (!(await printDirectoryMoves(io, admin, directoriesOf(wanted)))) isDone = false;
  if (isDone && flags.preserveThrottles !== true) await liftThrottles(io, admin, wanted);
}

async function liftThrottles(io: CliIo, admin: Admin, wanted: readonly Place[]): Promise<void> {
  const { nodes } = await admin.describeCluster();
  const brokers = nodes.map(({ nodeId }) => nodeId);
  const topics = [...new Set(wanted.map(({ topic }) => topic))];
  io.out(
    `\nClearing broker-level throttles on broker${brokers.length === 1 ? "" : "s"} ${brokers.join(",")}\nClearing topic-level throttles on topic${topics.length === 1 ? "" : "s"} ${topics.join(",")}\n`,
  );
  await new MoveThrottle(
    admin,
    wanted.map((place) => ({ ...place, from: brokers })),
  ).replaceThrottle(null);
  await throttleDirectoryMoves(admin, brokers, null);
}

async function list(io: CliIo, admin: Admin): Promise<void> {
  const under = await admin.listReassignments();
  if (under.length === 0) return io.out("No partition reassignments found.\n");
  io.out("Current partition reassignments:\n");
  for (const { addingReplicas, partition, removingReplicas, replicas, topic } of under)
    io.out(
      `${topic}-${partition}: replicas: ${replicas.join(",")}.${addingReplicas.length === 0 ? "" : ` adding: ${addingReplicas.join(",")}.`}${removingReplicas.length === 0 ? "" : ` removing: ${removingReplicas.join(",")}.`}\n`,
    );
}

async function cancel(io: CliIo, admin: Admin, flags: ReassignFlags, wanted: readonly Place[]): Promise<void> {
  const under = await admin.listReassignments();
  const given = wanted.filter((place) => under.some((move) => nameOf(move) === nameOf(place)));
  if (given.length === 0) io.out("None of the specified partition reassignments are active.\n");
  else {
    const results = await admin.alterReassignments(given.map((place) => ({ ...place, replicas: null })));
    for (const { error } of results) if (error !== null) throw error;
    io.out(
      `Successfully cancelled partition reassignment${given.length === 1 ? "" : "s"} for: ${given.map(nameOf).join(",")}\n`,
    );
  }
  if (flags.preserveThrottles !== true) await liftThrottles(io, admin, wanted);
}
