// What TypeScript accepts for a typed topic, and what it says about a wrong field.
import { join } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";

const start = `import { z } from "zod";
import { nullable, json, type Outbox, type Producer, topic, type Transaction } from "../index.ts";
declare const producer: Producer, transaction: Transaction, outbox: Outbox<null>;
const schema = z.object({ grams: z.number(), depot: z.string().default("Brno"), tags: z.string().transform((text) => text.split(" ")) });
const scans = topic("scans", schema);
const parcels = topic("parcels", nullable(json(schema)));
producer.send({ topic: scans, value: { grams: 1, tags: "a b" } });
producer.send([{ topic: parcels, value: { grams: 1, tags: "a" } }, { topic: parcels, value: null }]);
scans.handler(async ({ value }) => void [value.depot.length, value.tags.at(0)]);
`;
const wrong = '{ topic: scans, value: { gramms: 1, tags: "a" } }';
const calls = [
  `producer.send(${wrong})`,
  `producer.send([${wrong}])`,
  `transaction.send(${wrong})`,
  `outbox.send(null, ${wrong})`,
];

test("only wrong fields are errors, and each message names the field", { timeout: 120_000 }, () => {
  const path = join(import.meta.dirname, "program.ts");
  const { config } = ts.readConfigFile(join(import.meta.dirname, "../../tsconfig.json"), ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, join(import.meta.dirname, "../.."));
  const host = ts.createCompilerHost(options);
  host.readFile = (name) => (name === path ? start + calls.join(";\n") : ts.sys.readFile(name));
  const program = ts.createProgram([path], options, host);
  const messages = program
    .getSemanticDiagnostics(program.getSourceFile(path))
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n").split("\n").at(-1));
  expect(messages).toEqual(calls.map(() => expect.stringContaining("'gramms'")));
});
