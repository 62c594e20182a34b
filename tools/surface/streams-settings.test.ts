// No setting of Kafka Streams is accepted and ignored. This test converts each one of streams.options.txt, with each
// prefix that it may have, and holds the outcome against the table in platform/streams/other-settings.ts.
import { streamsOptionsFromProperties } from "@blumfeld/streams";
import { otherSettings, ruleOf } from "@blumfeld/streams/other-settings.ts";
import { expect, test } from "vitest";
import { optionLists, weighty } from "./option-lists.ts";

const prefixes: Readonly<Record<string, readonly string[]>> = {
  "streams:application": [""],
  "streams:consumer": ["", "consumer.", "main.consumer.", "restore.consumer.", "global.consumer."],
  "streams:producer": ["", "producer."],
  "streams:admin": ["", "admin."],
};
const lists = optionLists();
const settings = Object.entries(prefixes).flatMap(([list, all]) =>
  all.flatMap((prefix) => lists.get(list)!.map((name) => ({ name, prefix, written: `${prefix}${name}` }))),
);

/** The clients read these themselves, and only together with others. client/security has their tests. */
const isOfSecurity = (name: string) => /^(sasl\.|ssl\.|security\.protocol$|config\.providers$)/.test(name);

/** For each kind of setting, a valid value. All others take a number. */
const samples: readonly (readonly [RegExp, string])[] = [
  [/^(application\.server|bootstrap\.servers)$/, "127.0.0.1:9093"],
  [/^default\.(key|value)\.serde$/, "org.apache.kafka.common.serialization.Serdes$StringSerde"],
  [/production\.exception\.handler$/, "org.apache.kafka.streams.errors.DefaultProductionExceptionHandler"],
  [/exception\.handler$/, "org.apache.kafka.streams.errors.LogAndContinueExceptionHandler"],
  [/^(default\.dsl\.store|dsl\.store\.suppliers\.class)$/, "in_memory"],
  [/^enable\.|\.enabled?$|^check\.crcs$/, "false"],
  [/^auto\.offset\.reset$/, "latest"],
  [/^isolation\.level$/, "read_committed"],
  [/^compression\.type$/, "lz4"],
  [/^acks$/, "1"],
  [/\.ms$/, "40000"],
];

function outcomeOf(prefix: string, name: string): "works" | "refused" | "withoutEffect" | "lost" {
  const codec = /^compression\.(\w+)\.level$/.exec(name)?.[1];
  const others = codec === undefined ? {} : { [`${prefix}compression.type`]: codec };
  const value = samples.find(([names]) => names.test(name))?.[1] ?? "4";
  try {
    const { ignored, options } = streamsOptionsFromProperties({ ...others, [`${prefix}${name}`]: value });
    if (ignored.includes(`${prefix}${name}`)) return "withoutEffect";
    const stringifyOptions = (each: object) =>
      JSON.stringify(each, (_, part) => (typeof part === "function" ? "" : (part ?? null)));
    return stringifyOptions(options) === stringifyOptions(streamsOptionsFromProperties(others).options)
      ? "lost"
      : "works";
  } catch (error) {
    if (String(error).includes(`${prefix}${name}=${value} is not a setting of KafkaStreams here`)) return "refused";
    throw error;
  }
}

test("each setting of Kafka Streams changes the options, or does what the table says", () => {
  const wrong = settings
    .filter(({ name }) => !isOfSecurity(name))
    .map(({ name, prefix, written }) => [written, outcomeOf(prefix, name), ruleOf(prefix, name)?.kind ?? "works"])
    .filter(([, outcome, declared]) => outcome !== declared);
  expect(wrong).toEqual([]);
});

test("each row of the table is about a setting of Kafka Streams, and has a text", () => {
  const used = new Set(settings.map(({ name, prefix }) => ruleOf(prefix, name)));
  expect(otherSettings.filter((rule) => !used.has(rule) || rule.text === "")).toEqual([]);
});

test("no setting without effect bears on encryption, on which records are read, or on where they are written", () => {
  const aboutResults =
    /isolation|guarantee|extractor|handler|^partitioner\.(class|ignore)|^(acks|enable\.idempotence)$/;
  const idle = settings.filter(({ name, prefix }) => ruleOf(prefix, name)?.kind === "withoutEffect");
  expect(idle.filter(({ name }) => weighty.test(name) || aboutResults.test(name) || isOfSecurity(name))).toEqual([]);
});
