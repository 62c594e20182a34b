// The plan for letting a source of change records read one table again.
import { pathOf } from "@blumfeld/connect/client";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { neededService } from "../requests/router.ts";
import { info, one, type Planner, sheet, warning } from "./planned.ts";

export const planResync: Planner<"connector.resync"> = async (asked, { name, table }) => {
  if (typeof name !== "string" || typeof table !== "string" || table === "")
    throw badRequest("the change needs a connector and a table", "name a table such as public.orders");
  const connect = neededService(asked.neighbours.connect, "Connect worker", "blumfeld.connect.url");
  return {
    sheet: sheet(`Read ${table} again`, {
      effects: [
        info(`${name} sends a truncate record and all rows of ${table}. Its other tables continue.`),
        warning("All copies of the table are replaced, and are outdated until their sinks have the rows."),
      ],
      commands: [blum("resync", "--", name, table)],
    }),
    apply: () =>
      one(name, () => connect.call("POST", `${pathOf(name)}/resyncs`, { table }), `${name} reads ${table} again.`),
  };
};
