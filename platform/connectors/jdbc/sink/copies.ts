// Tells `blum verify` which table the JDBC sink writes for a topic.
import type { CopiesContext, SinkCopies } from "@blumfeld/connect";
import { dialectFor } from "../dialect/dialects.ts";
import { quoteNamesOf } from "../settings.ts";
import { copyName, openCopy } from "./copy.ts";
import type { sinkSettings } from "./settings.ts";

export function sinkCopies({ config, settings }: CopiesContext<typeof sinkSettings>): SinkCopies {
  const dialect = dialectFor(config);
  const quoteNames = quoteNamesOf(settings.get("quote.sql.identifiers"));
  const format = settings.get("table.name.format");
  return {
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is part of the setting.
    namesOf: ({ topic }) => [copyName(format.split("${topic}").join(topic), dialect)],
    open: (name) => openCopy(name, { dialect, quoteNames, zoneName: settings.get("db.timezone") ?? "UTC" }),
  };
}
