// The predicates of Kafka 4.3, which decide for which records a transform is used.

import { javaRegExp } from "@blumfeld/core/java";
import { medium, nonEmptyString, required, string } from "@blumfeld/core/model/settings";
import { builtInVersion } from "../api/built-in-version.ts";
import { definePredicate, type Predicate } from "../api/conversion.ts";
import { regularExpression } from "../api/regex-validator.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";

const javaPackage = "org.apache.kafka.connect.transforms.predicates.";

const hasHeaderKey = definePredicate({
  kind: "predicate",
  name: "HasHeaderKey",
  otherNames: [`${javaPackage}HasHeaderKey`],
  version: builtInVersion,
  settings: definePluginSettings({
    name: pluginSetting(string(required, medium, nonEmptyString), "The header that a record must have."),
  }),
  create(given) {
    const wanted = given.get("name");
    return ({ headers }) => headers.some(({ name }) => name === wanted);
  },
});

const recordIsTombstone = definePredicate({
  kind: "predicate",
  name: "RecordIsTombstone",
  otherNames: [`${javaPackage}RecordIsTombstone`],
  version: builtInVersion,
  settings: {},
  create:
    () =>
    ({ value }) =>
      value === null,
});

const topicNameMatches = definePredicate({
  kind: "predicate",
  name: "TopicNameMatches",
  otherNames: [`${javaPackage}TopicNameMatches`],
  version: builtInVersion,
  settings: definePluginSettings({
    pattern: pluginSetting(
      string(required, medium, regularExpression),
      "A regular expression that has to match the whole name of the record's topic.",
    ),
  }),
  create(given) {
    const pattern = javaRegExp(given.get("pattern"), { isWhole: true });
    return ({ topic }) => pattern.test(topic);
  },
});

export const predicates: readonly Predicate[] = [
  hasHeaderKey as unknown as Predicate,
  recordIsTombstone as unknown as Predicate,
  topicNameMatches as unknown as Predicate,
];
