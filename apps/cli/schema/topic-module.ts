// Makes JSON Schemas of the typed topics that a program's module exports, so that a topic's schema is written only once.
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { within } from "@blumfeld/core/base";
import { ModuleThread, systemTimers } from "@blumfeld/host/process";
import { framingKeyword } from "@blumfeld/registry/framing";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { SchemaFile } from "./schema-file.ts";

type JsonSchema = Readonly<Record<string, unknown>>;

interface ExportedTopic {
  readonly name: string;
  /** Missing if the schema's library does not implement Standard JSON Schema. */
  readonly input?: JsonSchema;
  readonly output?: JsonSchema;
}

const loadMsMax = 30_000;

/** A thread loads the file as it is now, and ends with whatever the module has started. */
const loader = `async (url) => {
  // What the module prints must not get into the plan.
  process.stdout.write = () => true;
  const exported = Object.values(await import(url)).flatMap((value) => (value?.constructor === Object ? Object.values(value) : [value]));
  const options = { target: "draft-07", libraryOptions: { unrepresentable: "any" } };
  const topics = [...new Set(exported)].filter((topic) => topic?.value?.schema?.["~standard"] !== undefined);
  require("node:worker_threads").parentPort.postMessage(topics.map(({ name, value }) => {
    const { jsonSchema } = value.schema["~standard"];
    return { name, input: jsonSchema?.input(options), output: jsonSchema?.output(options) };
  }));
}`;

export const isModule = (path: string): boolean => /\.[cm]?[jt]s$/.test(path);

/** Returns the schema of each topic's values. */
export async function readTopicModule(path: string): Promise<SchemaFile[]> {
  const topics = await exportedTopics(path);
  if (topics.length === 0)
    throw new CliFailure(
      `${path} exports no topic with a schema`,
      'export one, as in topic("orders", z.object({ … }))',
    );
  return topics.map(({ input, name, output }) => {
    if (output === undefined)
      throw new CliFailure(
        `${path}: the schema of the topic ${name} cannot be converted to JSON Schema`,
        "use a library with Standard JSON Schema, such as Zod 4.2 or later",
      );
    const text = JSON.stringify({ ...(storedForm(output, input) as JsonSchema), [framingKeyword]: "none" });
    // Files are told apart by their paths.
    return { path: `${path}#${name}`, subject: `${name}-value`, type: "JSON", text, references: [] };
  });
}

async function exportedTopics(path: string): Promise<readonly ExportedTopic[]> {
  let thread: ModuleThread | undefined;
  const loaded = new Promise<unknown>((onMessage, onError) => {
    const data = pathToFileURL(resolve(path)).href;
    const onExit = (code: number): void => onError(new Error(`it has ended with the code ${code}`));
    thread = new ModuleThread({ name: "topics", program: loader, data, onMessage, onError, onExit });
  });
  try {
    const topics = await within(systemTimers, loadMsMax, loaded);
    if (!Array.isArray(topics)) throw new Error(`it is not ready after ${loadMsMax / 1000} s`);
    return topics;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new CliFailure(
      `${path} cannot be loaded: ${message}`,
      code === "ERR_UNKNOWN_FILE_EXTENSION"
        ? "TypeScript needs Node 22.18 or later; otherwise name the compiled file"
        : "keep the topics in a module that only declares them",
    );
  } finally {
    await thread?.end();
  }
}

const isObject = (value: unknown): value is JsonSchema => typeof value === "object" && value !== null;
const typeKeywords = ["type", "anyOf", "oneOf", "allOf", "$ref", "enum", "const"];

/** A record has the schema's output, except where JSON cannot express that, as for a Date. There it has the input. */
export function storedForm(output: unknown, input: unknown): unknown {
  if (!isObject(output) || !isObject(input)) return output;
  if (!typeKeywords.some((keyword) => keyword in output)) return input;
  const each = (keyword: string, parts: JsonSchema) =>
    Object.entries(parts).map(([name, part]) => [name, storedForm(part, Object(input[keyword])[name])] as const);
  const { anyOf, items, properties } = output;
  return {
    ...output,
    ...(isObject(properties) && { properties: Object.fromEntries(each("properties", properties)) }),
    ...(Array.isArray(anyOf) && { anyOf: each("anyOf", { ...anyOf } as never).map(([, part]) => part) }),
    ...(isObject(items) && !Array.isArray(items) && { items: storedForm(items, input.items) }),
  };
}
