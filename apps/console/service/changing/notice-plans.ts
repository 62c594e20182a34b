// The plan for dismissing a notice of a connector, a SQL job or a query of ksqlDB.
import { dismissJobNotices } from "@blumfeld/sql/client";
import type { DataNotice, NoticeHolder } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { shownNotices } from "../base/notices.ts";
import { blum } from "../base/shell.ts";
import { clientOf, serverOf, throwRefusal } from "../ksql/server.ts";
import { type Asked, neededService } from "../requests/router.ts";
import { asRefusal, gatewayOf, jobAnswer } from "../sql/gateway.ts";
import { info, one, type Planner, sheet, warning } from "./planned.ts";

interface Board {
  list(): Promise<readonly DataNotice[] | undefined>;
  dismiss(subject: string): Promise<unknown>;
}

function boardOf(asked: Asked, { name, of }: NoticeHolder): Board {
  if (of === "connector") {
    const connect = neededService(asked.neighbours.connect, "Connect worker", "blumfeld.connect.url");
    return {
      list: async () => (await connect.status(name)).notices,
      dismiss: (subject) => connect.dismissNotices(name, subject),
    };
  }
  if (of === "query") {
    const server = clientOf(serverOf(asked));
    return {
      list: async () => (await server.notices().catch(throwRefusal)).find(({ id }) => id === name)?.notices,
      dismiss: (subject) => server.dismissNotices(name, subject).catch(throwRefusal),
    };
  }
  if (of !== "job") throw badRequest(`${String(of)} has no notices`, "use connector, job or query");
  if (!/^[0-9a-f]{32}$/.test(name)) throw badRequest(`${name} is not a valid job ID`);
  const gateway = gatewayOf(asked);
  return {
    list: async () => ((await jobAnswer(gateway, `/jobs/${name}`, asked.signal)) as { notices?: DataNotice[] }).notices,
    dismiss: (subject) => asRefusal(() => dismissJobNotices(gateway, name, subject)),
  };
}

/** The sheet has the notice's text. So a notice that has changed since the user read it is not dismissed unseen. */
export const planDismissal: Planner<"notice.dismiss"> = async (asked, { name, of, subject }) => {
  if (typeof name !== "string" || typeof subject !== "string")
    throw badRequest("the change needs a name and a subject");
  const board = boardOf(asked, { name, of });
  const notice = shownNotices(await board.list()).find((each) => each.subject === subject);
  if (notice?.isPassing)
    throw badRequest("a task reports this while it lasts, so it cannot be dismissed", "remove its cause");
  return {
    sheet: sheet(`Dismiss a notice of ${name}`, {
      effects:
        notice === undefined
          ? [info("The notice is gone already.")]
          : [info(notice.text), warning("The notice goes away for everybody. That repairs nothing.")],
      commands: [blum("notice", "dismiss", "--of", of, "--", name, subject)],
    }),
    apply: () => one(name, () => board.dismiss(subject), "The notice is dismissed."),
  };
};
