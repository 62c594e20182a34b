// Lets the server drop the changes of collections that the connector does not capture. They then cost no traffic, and
// one that is too large to be sent does not stop the change stream.
import type { Config } from "@blumfeld/connect";
import { splitPatterns } from "../../cdc/choice/patterns.ts";

/** Patterns that mean the same to Java and to MongoDB. The connector alone applies a list that has others. */
const portable = /^(?:[\w.*+?|()^$-]|\\[.\-$dw]|\[\^?[\w.-]+\]|\{\d+(?:,\d*)?\})*$/;
const changeTypes = ["insert", "update", "replace", "delete"];
/** The expressions for the names that the `database.*` and the `collection.*` lists match. */
const nameExpressions = { database: "$ns.db", collection: { $concat: ["$ns.db", ".", "$ns.coll"] } };

/**
 * Turns the include and exclude lists for databases and collections into a `$match` stage for the change stream. A list
 * is omitted unless its Java patterns are portable, that is, mean the same to MongoDB. The connector applies all lists
 * itself anyway. Events that change no document, such as `rename`, always pass.
 */
export function serverFilter(config: Config): object[] {
  const conditions = Object.entries(nameExpressions).flatMap(([part, input]) =>
    (["include", "exclude"] as const).flatMap((verb) => {
      const patterns = splitPatterns(config[`${part}.${verb}.list`]);
      const arePortable = patterns.every((each) => portable.test(each) && !each.includes("(?"));
      if (patterns.length === 0 || !arePortable) return [];
      // As in Java, a pattern must match the whole name. `\z` is its end.
      const regex = { $literal: `^(?:${patterns.map((each) => `(?:${each})`).join("|")})\\z` };
      const matches = { $regexMatch: { input, regex, options: "i" } };
      return [verb === "include" ? matches : { $not: [matches] }];
    }),
  );
  if (conditions.length === 0) return [];
  return [{ $match: { $or: [{ operationType: { $nin: changeTypes } }, { $expr: { $and: conditions } }] } }];
}
