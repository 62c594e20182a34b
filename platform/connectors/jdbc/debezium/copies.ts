// Tells `blum verify` which table Debezium's JDBC sink writes for a topic.
import type { CopiesContext, SinkCopies } from "@blumfeld/connect";
import { dialectFor } from "../dialect/dialects.ts";
import { copyName, openCopy } from "../sink/copy.ts";
import { tableName } from "./plan.ts";
import { connectionOf, type debeziumSettings } from "./settings.ts";

export function debeziumCopies({ settings }: CopiesContext<typeof debeziumSettings>): SinkCopies {
  const dialect = dialectFor(connectionOf(settings));
  return {
    namesOf({ topic, value }) {
      const name = tableName(settings, topic, value.source as Readonly<Record<string, unknown>>, false)!;
      const lower = name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
      const isLower = !settings.get("quote.identifiers") && dialect.name === "PostgreSQL";
      return [copyName(isLower ? lower : name, dialect)];
    },
    open: (name) => openCopy(name, { dialect, quoteNames: "always", zoneName: settings.get("use.time.zone") ?? "UTC" }),
  };
}
