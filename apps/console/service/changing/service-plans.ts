// Plans for changes of schemas and connectors, which live in services beside the cluster.

import { type ConnectClient, leftoversOf, pathOf } from "@blumfeld/connect/client";
import { hiddenSecret, shellWord, withoutUrlSecrets } from "@blumfeld/core/base";
import { checkSchema } from "@blumfeld/operations/schema/schema-check";
import type { SchemaType } from "@blumfeld/schemas";
import type { Change } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { presentConfig, shownValue, withSecrets } from "../connectors/connector-pages.ts";
import type { Target } from "../requests/neighbours.ts";
import { type Asked, neededService } from "../requests/router.ts";
import { registryCall } from "../schemas/registry-call.ts";
import { info, loss, one, type Planner, refusal, regretMs, sheet, warning } from "./planned.ts";

const registryOf = ({ neighbours }: Asked) =>
  neededService(neighbours.registry, "Schema Registry", "schema.registry.url");
const targetOf = ({ neighbours }: Asked): Target =>
  neededService(neighbours.targets.registry, "Schema Registry", "schema.registry.url");
const connectOf = ({ neighbours }: Asked): ConnectClient =>
  neededService(neighbours.connect, "Connect worker", "blumfeld.connect.url");

const extensions: Readonly<Record<SchemaType, string>> = { AVRO: "avsc", JSON: "json", PROTOBUF: "proto" };
const isType = (type: string): type is SchemaType => Object.hasOwn(extensions, type);

/** A shell command that writes a text to a file, whatever characters the text has. */
const writeFile = (name: string, text: string): string => `printf '%s' ${shellWord(text)} > ${shellWord(name)}`;

/** The address of a path in the registry, for `curl`. As with `blum schema`, the variable BLUM_REGISTRY can name another registry than the console's. */
const curlAddress = ({ url }: Target, path: string): string => `\${BLUM_REGISTRY:-${shellWord(url)}}${shellWord(path)}`;

/** Null for what the user may change but not read, and for what does not exist. */
const ifKnown = <Value>(read: Promise<Value>): Promise<Value | null> =>
  read.catch((error: { readonly status?: number }) => {
    if (error.status === 403 || error.status === 404) return null;
    throw error;
  });

export const planSchema: Planner<"schema.register"> = async (asked, { references = [], subject, text, type }) => {
  if (!isType(type))
    throw badRequest(`${type} is not a valid schema type`, `use ${Object.keys(extensions).join(", ")}`);
  const registry = registryOf(asked);
  const schema = { type, text, references };
  const { differences, level, refusedBy, warnings } = await checkSchema(registry, subject, schema);
  const file = `${subject}.${extensions[type]}`;
  return {
    sheet: sheet(`Register a version of ${subject}`, {
      effects: [
        info(
          refusedBy === null
            ? differences.length === 0
              ? `It is compatible (${level}).`
              : "The registry would refuse it."
            : `Version ${refusedBy} is not compatible with it (${level}).`,
        ),
        ...warnings.map((warning) => info(`${warning}.`)),
      ],
      commands: [writeFile(file, text), blum("schema", "register", file, "--subject", subject)],
      refused: differences.map(({ description, errorType, path, remedy }) => ({
        code: errorType,
        message: description,
        nextStep: remedy,
        field: path,
      })),
    }),
    facts: await ifKnown(registry.versions(subject)),
    apply: () => one(subject, () => registry.register(subject, schema), `Registered a version of ${subject}.`),
  };
};

export const planDeleteSchema: Planner<"schema.delete"> = async (asked, { subject, version }) => {
  const target = targetOf(asked);
  const path = `/subjects/${encodeURIComponent(subject)}${version === null ? "" : `/versions/${version}`}`;
  const registry = registryOf(asked);
  const versions = version === null ? ((await ifKnown(registry.versions(subject))) ?? []) : [];
  // After a permanent deletion, the numbers of versions are given out again.
  const newest = await ifKnown(registry.version(subject, version ?? "latest"));
  return {
    facts: newest?.id,
    sheet: sheet(version === null ? `Delete schema ${subject}` : `Delete version ${version} of ${subject}`, {
      effects: [
        ...(versions.length === 0 ? [] : [info(`These versions are deleted: ${versions.join(", ")}.`)]),
        warning("New records can no longer be written with it. Old ones can still be read by its id."),
        info("It is kept as deleted, and can be registered again."),
      ],
      commands: [`curl -X DELETE ${curlAddress(target, path)}`],
      delayMs: regretMs,
    }),
    apply: () => one(subject, () => registryCall(target, "DELETE", path), "It is deleted."),
  };
};

const levels = ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

export const planCompatibility: Planner<"schema.setCompatibility"> = async (asked, { level, subject }) => {
  const target = targetOf(asked);
  if (level !== null && !levels.includes(level))
    throw badRequest(`${level} is not a valid level`, `use ${levels.join(", ")}`);
  if (level === null && subject === null)
    throw badRequest("the registry always has a level of its own", `use ${levels.join(", ")}`);
  const path = subject === null ? "/config" : `/config/${encodeURIComponent(subject)}`;
  const body = level === null ? undefined : { compatibility: level };
  const method = level === null ? "DELETE" : "PUT";
  const data = body === undefined ? "" : ` -H 'content-type: application/json' -d ${shellWord(JSON.stringify(body))}`;
  const present = (await ifKnown(registryCall(target, "GET", path))) as { readonly compatibilityLevel?: string } | null;
  const before = present?.compatibilityLevel;
  return {
    sheet: sheet(`Compatibility of ${subject ?? "all subjects"}`, {
      effects: [
        info(level === null ? "The registry's own level applies." : `New versions have to be compatible by ${level}.`),
        ...(before === undefined ? [] : [info(`So far its level is ${before}.`)]),
      ],
      commands: [`curl -X ${method} ${curlAddress(target, path)}${data}`],
    }),
    apply: () =>
      one(subject ?? "all subjects", () => registryCall(target, method, path, body), "The level applies from now on."),
  };
};

function differencesOf(before: Readonly<Record<string, string>>, after: Readonly<Record<string, string>>): string[] {
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter((key) => key !== "name").sort();
  return keys.flatMap((key) => {
    const [from, to] = [before[key], after[key]].map((value) => (value == null ? null : String(value)));
    const shown = (value: string | null | undefined): string => (value == null ? "nothing" : shownValue(key, value));
    return from === to ? [] : [`${key} changes from ${shown(from)} to ${shown(to)}.`];
  });
}

export const planConnector: Planner<"connector.save"> = async (asked, { config: sent, name }) => {
  const connect = connectOf(asked);
  if (typeof name !== "string" || name === "") throw badRequest("the connector has no name");
  const present = await presentConfig(connect, name);
  const isNew = present === null;
  const config = withSecrets(sent, present);
  const plugin = encodeURIComponent(config["connector.class"] ?? "none");
  const checked = (await connect.call("PUT", `/connector-plugins/${plugin}/config/validate`, { ...config, name })) as {
    readonly configs: readonly { readonly value: { readonly name: string; readonly errors: readonly string[] } }[];
  };
  const shown = Object.fromEntries(
    Object.entries(config).map(([key, value]) => [
      key,
      shownValue(key, String(value)) !== String(value) || value === hiddenSecret
        ? `\${env:${key.toUpperCase().replace(/\W/g, "_")}}`
        : value,
    ]),
  );
  return {
    sheet: sheet(`${isNew ? "Create" : "Change"} connector ${name}`, {
      effects: isNew
        ? [info("It starts at once.")]
        : [...differencesOf(present, config).map(info), info("Its tasks start again with the new settings.")],
      commands: [
        writeFile(`${name}.json`, JSON.stringify({ name, config: shown })),
        blum("connector", "create", `${name}.json`),
      ],
      undo: isNew ? blum("connector", "delete", name) : null,
      refused: checked.configs.flatMap(({ value }) =>
        value.errors.map((error) => refusal(badRequest(withoutUrlSecrets(error)), value.name)),
      ),
    }),
    facts: present,
    apply: () =>
      one(
        name,
        () =>
          isNew
            ? connect.call("POST", "/connectors", { name, config })
            : connect.call("PUT", `${pathOf(name)}/config`, config),
        `${name} ${isNew ? "is created" : "has its new settings"}.`,
      ),
  };
};

type Action = Extract<Change, { readonly kind: "connector.act" }>["action"];

const actions: Readonly<
  Record<
    Action,
    {
      readonly method: string;
      readonly path: string;
      readonly words: readonly string[];
      readonly effect: string;
      readonly done: string;
    }
  >
> = {
  pause: {
    method: "PUT",
    path: "/pause",
    words: ["pause"],
    effect: "It stops working and keeps its tasks.",
    done: "is paused",
  },
  resume: {
    method: "PUT",
    path: "/resume",
    words: ["resume"],
    effect: "It resumes where it stopped.",
    done: "runs again",
  },
  stop: {
    method: "PUT",
    path: "/stop",
    words: ["stop"],
    effect: "Its tasks end. Its offsets can be changed then.",
    done: "is stopped",
  },
  restart: {
    method: "POST",
    path: "/restart?includeTasks=true&onlyFailed=false",
    words: ["restart"],
    effect: "It and its tasks start again.",
    done: "was started again",
  },
  restartFailed: {
    method: "POST",
    path: "/restart?includeTasks=true&onlyFailed=true",
    words: ["restart", "--failed"],
    effect: "What has failed starts again.",
    done: "was started again where it had failed",
  },
  resetOffsets: {
    method: "DELETE",
    path: "/offsets",
    words: ["offsets", "--reset"],
    effect: "It begins from the start when it is resumed, and writes everything again.",
    done: "begins from the start",
  },
  delete: {
    method: "DELETE",
    path: "",
    words: ["delete"],
    effect: "It is gone with its settings. What it has written stays, and so do its offsets.",
    done: "is deleted",
  },
};

export const planConnectorAction: Planner<"connector.act"> = async (asked, { action, name }) => {
  const connect = connectOf(asked);
  if (!Object.hasOwn(actions, action))
    throw badRequest(`${action} is nothing that a connector can do`, `use ${Object.keys(actions).join(", ")}`);
  const { done, effect, method, path, words } = actions[action];
  const isLoss = action === "delete" || action === "resetOffsets";
  const [verb, ...flags] = words;
  const left = action === "delete" ? await leftoversOf(connect, name) : null;
  return {
    sheet: sheet(`${verb![0]!.toUpperCase()}${verb!.slice(1)} connector ${name}`, {
      effects: [isLoss ? loss(effect) : info(effect), ...(left?.warning ? [warning(left.warning)] : [])],
      stays: left === null ? [] : [...left.traces, ...left.shared].map(({ what }) => what),
      commands: [blum("connector", verb, name, ...flags)],
      delayMs: isLoss ? regretMs : 0,
    }),
    facts: await ifKnown(presentConfig(connect, name)),
    apply: () => one(name, () => connect.call(method, pathOf(name) + path), `${name} ${done}.`),
  };
};
