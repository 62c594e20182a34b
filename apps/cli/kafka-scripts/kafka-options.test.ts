// Checks that this project's versions of Kafka's tools accept every option of the originals, and that an option takes a value only if the original does.
// testdata/kafka-options.json was read from the --help of Apache Kafka 4.3's own tools by testing/commands/compat/kafka-tool-names/record-options.ts.
import { readFileSync } from "node:fs";
import { processIo } from "@blumfeld/terminal/io";
import type { Command, Option } from "commander";
import { beforeAll, expect, test } from "vitest";
import { createProgram } from "../main.ts";
import { kafkaToolTable } from "./tool-table.ts";

type Value = "none" | "optional" | "one" | "several";

const recorded = JSON.parse(readFileSync(new URL("testdata/kafka-options.json", import.meta.url), "utf8")) as Readonly<
  Record<string, Readonly<Record<string, Value>>>
>;

function valueKind({ optional, required, variadic }: Option): Value {
  if (variadic) return "several";
  return required ? "one" : optional ? "optional" : "none";
}

async function commandOf(names: readonly string[]): Promise<Command> {
  const row = kafkaToolTable.find(({ name }) => name === names[0]);
  if (row === undefined) throw new Error(`there is no ${names[0]}`);
  let command = await createProgram(processIo, row);
  for (const name of names) {
    const next = command.commands.find((one) => one.name() === name);
    if (next === undefined) throw new Error(`${command.name()} has no command ${name}`);
    command = next;
  }
  return command;
}

// Before the first test, loads the modules that most of the tools need. This takes a while, which would otherwise count as time of that test.
beforeAll(async () => {
  await commandOf(["kafka-console-consumer"]);
}, 120_000);

test.each(Object.entries(recorded))("%s", async (names, options) => {
  const command = await commandOf(names.split(" "));
  const own: Record<string, Value> = { "--help": "none", "-h": "none" };
  for (const option of command.options)
    for (const name of [option.short, option.long]) if (name != null) own[name] = valueKind(option);
  const different = Object.entries(options).filter(([name, value]) => own[name] !== value);
  expect(different.map(([name, value]) => `${name}: value ${value}, here ${own[name] ?? "no such option"}`)).toEqual(
    [],
  );
});
