// Two changes that users can make in the console: running SQL statements that start jobs or write into tables, and stopping a job. The page first shows the
// effects of the change, and makes it when the user confirms.
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { gatewayOf, inSession, runWhole } from "../sql/gateway.ts";
import { isChange, parsed, placed } from "../sql/statements.ts";
import { info, loss, one, outlineOf, type Planner, regretMs, sheet } from "./planned.ts";

export const planStatements: Planner<"sql.run"> = async (asked, { statements: script }) => {
  const target = gatewayOf(asked);
  if (typeof script !== "string") throw badRequest("the change has no statements");
  const statements = parsed(script);
  if (!isChange(statements)) throw badRequest("these statements only read", "run them on the page");
  return {
    sheet: sheet("Start a job", {
      effects: [
        info("The SQL gateway runs these statements. What they write into tables stays."),
        info("A job continues when this page is closed, until its input ends or it is stopped."),
      ],
      commands: [blum("sql", "--gateway", target.url, script.trim())],
    }),
    audited: statements.filter((statement) => isChange([statement])).map(outlineOf),
    apply: () =>
      one(
        "the statements",
        () =>
          inSession(target, async (client) => {
            for (const statement of statements) await placed(statement, runWhole(client, statement.text));
          }),
        "The statements have run.",
      ),
  };
};

export const planStopJob: Planner<"job.stop"> = async (asked, { id, name }) => {
  const target = gatewayOf(asked);
  if (!/^[0-9a-f]{32}$/.test(id)) throw badRequest(`${id} is not a valid job ID`);
  const statement = `STOP JOB '${id}'`;
  return {
    sheet: sheet(`Stop ${name}`, {
      effects: [
        loss("The job ends, and its state is deleted. If it is started again, it starts from scratch."),
        info("What it has written stays."),
      ],
      commands: [blum("sql", "--gateway", target.url, statement)],
      delayMs: regretMs,
    }),
    audited: [`Stop job ${id}`],
    apply: () => one(name, () => inSession(target, (client) => runWhole(client, statement)), "The job has ended."),
  };
};
