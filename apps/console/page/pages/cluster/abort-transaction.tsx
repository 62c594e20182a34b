// The button that ends an open transaction, wherever one is shown.
import type { Change } from "../../../contract/index.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { Button } from "../../parts/button.tsx";
import { ChangeSheet } from "../../parts/change-sheet.tsx";

type Which = Omit<Extract<Change, { kind: "transaction.abort" }>, "kind">;

export function AbortTransaction({ which, label, onDone }: { which: Which; label: string; onDone: () => void }) {
  const name = which.at === undefined ? `of ${which.id}` : `in ${which.at.topic}-${which.at.partition}`;
  const open = (): void =>
    openDialog((close) => (
      <ChangeSheet
        title={`Abort the transaction ${name}`}
        change={{ kind: "transaction.abort", ...which }}
        verb="Abort"
        onClose={close}
        onDone={onDone}
      />
    ));
  return (
    <Button look="small" onClick={open}>
      {label}
    </Button>
  );
}
