// The plan for ksqlDB statements that change something: what each of them does, and what cannot be undone.
import { type KsqlClient, KsqlFailure } from "@blumfeld/ksql/client";
import { nameText, type Statement } from "@blumfeld/ksql/syntax";
import type { ApplyLine, Effect } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { isChange, placed, readScript } from "../ksql/script.ts";
import { checkedSession, clientOf, serverOf, throwRefusal } from "../ksql/server.ts";
import { info, loss, outlineOf, type Planner, regretMs, sheet, warning } from "./planned.ts";

function effectOf(statement: Statement): Effect {
  const queries =
    "queryId" in statement && statement.queryId !== null ? `The query ${statement.queryId}` : "Every query";
  switch (statement.kind) {
    case "terminate":
      return loss(`${queries} ends, and its state is deleted. What it has written stays.`);
    case "pause":
      return warning(`${queries} reads nothing until it is resumed.`);
    case "resume":
      return info(`${queries} continues where it was paused.`);
    case "drop":
      return statement.deletesTopic
        ? loss(`${statement.name} is dropped, and its topic is deleted with all its records.`)
        : loss(`${statement.name} is dropped, and the query that has created it ends. Its topic stays.`);
    case "createSource":
      return info(`${statement.name} is declared as a ${statement.type.toLowerCase()}.`);
    case "createAs":
    case "insertSelect":
      return info(`A query writes into ${statement.name}. It continues when this page is closed.`);
    case "insertValues":
      return info(`A record is written into ${statement.name}.`);
    case "delete":
      return loss(`Rows of ${statement.name} are deleted.`);
    case "dropConnector":
      return loss(`The connector ${statement.name} is deleted with its settings.`);
    default:
      return info(`ksqlDB runs ${outlineOf(statement)}`);
  }
}

/** What the statements mean right now: which queries "all" are, and which topic a dropped name stands for. */
async function factsOf(client: KsqlClient, changes: readonly Statement[]): Promise<unknown[]> {
  // A script may create what it drops, and the server itself refuses what the user may not do.
  const unknown = (): null => null;
  const facts: unknown[] = [];
  for (const statement of changes) {
    if ("queryId" in statement && statement.queryId === null) {
      const listed = await client.entity("queries", "SHOW QUERIES").catch(unknown);
      facts.push(listed?.queries.flatMap(({ id, queryType }) => (queryType === "PERSISTENT" ? [id] : [])).sort());
    } else if (statement.kind === "drop") {
      const described = await client.entity("sourceDescription", `DESCRIBE ${nameText(statement.name)}`).catch(unknown);
      facts.push(described?.sourceDescription.topic, described?.sourceDescription.statement);
    }
  }
  return facts;
}

export const planKsql: Planner<"ksql.run"> = async (asked, { session: given, statements }) => {
  const target = serverOf(asked);
  if (typeof statements !== "string") throw badRequest("the change has no statements");
  const session = checkedSession(given);
  const { changing } = readScript(statements, session);
  if (changing.length === 0) throw badRequest("these statements only read", "run them on the page");
  const changes = changing.map(({ statement }) => statement).filter(isChange);
  const effects = [...new Map(changes.map(effectOf).map((effect) => [effect.text, effect])).values()];
  const losses = effects.filter(({ level }) => level === "loss");
  const settings = Object.entries(session.properties).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
  const script = changing.map(({ statement }) => statement.text).join("\n");
  return {
    sheet: sheet("Run in ksqlDB", {
      effects: [...losses, ...effects.filter(({ level }) => level !== "loss")],
      commands: [blum("ksql", "--server", target.url, ...settings, "--execute", script)],
      delayMs: losses.length > 0 ? regretMs : 0,
    }),
    audited: changes.map(outlineOf),
    facts: await factsOf(clientOf(target, session), changes),
    apply: () => applied(clientOf(target, session), placed(changing), changes.length),
  };
};

/** The statements go in one request, so that ksqlDB checks them all before the first one takes effect. */
async function* applied(client: KsqlClient, script: string, total: number): AsyncGenerator<ApplyLine> {
  const step = (done: number): ApplyLine => ({ kind: "step", done, total, text: "the statements" });
  const entities = await client.execute(script).catch((error: Error) => error);
  if (entities instanceof Error) {
    const isRefused = entities instanceof KsqlFailure && entities.status !== null && entities.status < 500;
    // After any other failure some statements may have run. A step makes the page and the audit log say so.
    if (!isRefused) yield step(0);
    throwRefusal(entities);
  }
  yield step(total);
  const told = entities.flatMap((entity) =>
    "commandStatus" in entity ? entity.commandStatus.message : "message" in entity ? entity.message : [],
  );
  yield { kind: "end", outcome: "done", text: told.join(" ") || "The statements have run." };
}
