// The notices of a connector, a SQL job or a query on its page, each with its repair and a button that dismisses it.
import type { DataNotice, NoticeHolder } from "../../contract/index.ts";
import { openDialog } from "../lib/dialogs.ts";
import { timeZone } from "../lib/preferences.ts";
import { useStore } from "../lib/store.ts";
import { fullTime } from "../lib/time.ts";
import { Button } from "./button.tsx";
import { ChangeSheet } from "./change-sheet.tsx";
import { Notice } from "./notice.tsx";

export function DataNotices({ holder, notices }: { holder: NoticeHolder; notices: readonly DataNotice[] }) {
  const zone = useStore(timeZone);
  const dismiss = (subject: string): void =>
    openDialog((close) => (
      <ChangeSheet
        title={`Dismiss a notice of ${holder.name}`}
        change={{ kind: "notice.dismiss", ...holder, subject }}
        verb="Dismiss"
        onClose={close}
      />
    ));
  return (
    <>
      {notices.map(({ isPassing, kind, repair, sinceMs, subject, table, text }) => (
        <Notice
          key={subject}
          level={kind !== "doubtful" ? "bad" : "warn"}
          action={
            isPassing ? undefined : (
              <Button look="small" onClick={() => dismiss(subject)}>
                Dismiss…
              </Button>
            )
          }
        >
          <p>{text}</p>
          <p class="muted">
            Data {table !== undefined && `of ${table} `}is {kind} since {fullTime(sinceMs, zone)}.
          </p>
          {repair !== undefined && (
            <p>
              This repairs it: <code>{repair}</code>
            </p>
          )}
        </Notice>
      ))}
    </>
  );
}
