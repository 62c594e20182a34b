// Finds the copies that the arguments of `blum verify` name.
import { ConnectCallError, type ConnectClient, type CopyList, pathOf } from "@blumfeld/connect/client";
import { sideBySide } from "@blumfeld/core/base";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";

type Worker = Pick<ConnectClient, "call">;
type Listed = Record<string, { readonly info?: { readonly config: Readonly<Record<string, string | undefined>> } }>;

const namesShownMax = 10;

/**
 * Asks the worker for the copies to compare. `name` is a sink connector, or else a table of the lake, whose sink is
 * then searched for. The result is never empty: this throws instead.
 */
export async function findCopies(worker: Worker, name: string, table: string | undefined): Promise<CopyList> {
  const listed = (await worker.call("GET", "/connectors?expand=info")) as Listed;
  if (Object.hasOwn(listed, name)) {
    const all = await copiesOf(worker, name);
    if (table !== undefined) return copiesNamed([all], table, `${name} keeps no copy of ${table} that can be compared`);
    if (all.copies.length + all.refused.length > 0 || all.emptied !== undefined) return all;
    throw failure(`${name} reads no topic yet`, "wait until its source has written one");
  }
  if (table !== undefined) throw failure(`there is no connector ${name}`, "blum connector list shows them");
  const sinks = Object.entries(listed).map(([sink, { info }]) => ({ sink, config: info?.config ?? {} }));
  // A sink either names its tables, or routes each record to a table by a field. Those that name this one come first.
  const namingSinks = sinks.filter(({ config }) =>
    config["iceberg.tables"]?.split(",").some((one) => one.trim() === name),
  );
  const routingSinks = sinks.filter(({ config }) =>
    /^true$/i.test(config["iceberg.tables.dynamic-enabled"]?.trim() ?? ""),
  );
  if (namingSinks.length + routingSinks.length === 0)
    throw failure(`${name} is neither a connector nor a table that one writes`, "blum lake status shows the tables");
  const lists = await sideBySide(
    namingSinks.length > 0 ? namingSinks : routingSinks,
    async ({ sink }): Promise<CopyList> => {
      try {
        return await copiesOf(worker, sink);
      } catch (error) {
        // A sink of somebody else may have nothing to do with this table.
        if (namingSinks.length > 0 || !(error instanceof CliFailure)) throw error;
        return { copies: [], refused: [{ topic: sink, reason: error.message }] };
      }
    },
  );
  return copiesNamed(lists, name, `no sink keeps ${name} as a copy that can be compared`);
}

/** Gets the copies of one sink. The worker's refusals become failures for the user. */
async function copiesOf(worker: Worker, sink: string): Promise<CopyList> {
  try {
    return (await worker.call("GET", `${pathOf(sink)}/copies`)) as CopyList;
  } catch (error) {
    if (!(error instanceof ConnectCallError)) throw error;
    if (error.status === 404) throw failure("this worker cannot compare tables", "use a worker of this release");
    throw error.status === 400 || error.status === 403 ? new CliFailure(plainText(error.message)) : error;
  }
}

/**
 * Returns the copies whose name or source table is `name`. If there is none, it throws `problem`, with the reasons that
 * the worker has given and the names that exist.
 */
function copiesNamed(lists: readonly CopyList[], name: string, problem: string): CopyList {
  const all = lists.flatMap(({ copies }) => copies);
  const copies = all.filter(({ copy, table }) => copy === name || table === name);
  if (copies.length > 0) return { copies, refused: [] };
  const emptied = lists.flatMap((list) => list.emptied ?? []).filter(({ copy, table }) => [copy, table].includes(name));
  if (emptied.length > 0) return { copies, emptied, refused: [] };
  // A sink of many tables has reasons for topics that have nothing to do with this name.
  const lastPart = (text: string): string => text.toLowerCase().split(".").at(-1)!;
  const isOfOtherTable = (topic: string): boolean => topic.includes(".") && !lastPart(name).startsWith(lastPart(topic));
  const concerned = lists
    .flatMap(({ refused }) => refused)
    .filter(({ topic }) => all.length === 0 || !isOfOtherTable(topic));
  const reasons = concerned.map(({ reason, topic }) => `${topic}: ${reason}`);
  const known = all.slice(0, namesShownMax).map(({ copy, table }) => `${table} as ${copy}`);
  throw failure(
    [problem, ...reasons.slice(0, namesShownMax)].join("; "),
    known.length === 0 ? "blum verify --help says what can be compared" : `choose among ${known.join(", ")}`,
    reasons.length === 0 ? exitCode.usage : exitCode.failed,
  );
}

const failure = (problem: string, nextStep: string, code: number = exitCode.failed): CliFailure =>
  new CliFailure(plainText(problem), plainText(nextStep), code);
