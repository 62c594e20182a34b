// `blum connector create --dry-run`: shows how the transforms in a connector's configuration change a few records.
import type { ConnectClient } from "@blumfeld/connect/client";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { readConnectorFile } from "./connector-file.ts";

interface Shown {
  readonly topic: string;
  readonly key: { readonly value: string };
  readonly value: { readonly value: string };
}

interface Tried {
  readonly record: Shown;
  readonly cost?: string;
  readonly steps: readonly {
    readonly name: string;
    readonly record: Shown | null;
    readonly isChanged: boolean;
    readonly error: string | null;
  }[];
  readonly written?: { readonly key: string | null; readonly value: string | null } | { readonly error: string };
}

export async function dryRun(
  io: CliIo,
  client: ConnectClient,
  files: readonly string[],
  flags: { readonly json?: boolean },
): Promise<void> {
  const all: { readonly file: string; readonly records: readonly Tried[] }[] = [];
  for (const file of files) {
    const { config, name } = readConnectorFile(file);
    const path = `/connector-plugins/${encodeURIComponent(config["connector.class"] ?? "none")}/config/dry-run`;
    all.push({ file, records: (await client.call("PUT", path, { ...config, name })) as Tried[] });
  }
  report(io, flags, all, () => all.map(({ file, records }) => `${file}: ${formatRecords(records)}`).join(""));
}

function formatRecords(records: readonly Tried[]): string {
  if (records.length === 0) return "there are no records to test the transforms with yet\n";
  const lines = records.flatMap(({ record, steps, written }, at) => [
    `${at + 1}  ${lineOf(record)}`,
    ...steps.map(({ error, isChanged, name, record: made }) => {
      if (error !== null) return `   ${name}: failed: ${plainText(error)}`;
      if (made === null) return `   ${name}: dropped`;
      return `   ${name}: ${isChanged ? lineOf(made) : "unchanged"}`;
    }),
    ...(written === undefined ? [] : [`   to Kafka: ${plainText(writtenText(written))}`]),
  ]);
  const { cost } = records[0]!;
  if (cost !== undefined) lines.push(`note: ${plainText(cost)}`);
  return `the transforms' results for ${records.length} records\n${lines.join("\n")}\n`;
}

const writtenText = (written: NonNullable<Tried["written"]>): string =>
  "error" in written ? `failed: ${written.error}` : `${written.key}  ${written.value}`;

const lineOf = ({ key, topic, value }: Shown): string => plainText(`${topic}  ${key.value}  ${value.value}`);
