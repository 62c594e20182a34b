import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import { operatorsOf } from "./operators.ts";

test(
  "operators are those who may change the cluster, act for users or write the services' topics",
  withFakes(async ({ target }) => {
    const rights = [
      "all cluster",
      "alter cluster",
      "alter-configs cluster",
      "all user:*",
      "create-tokens user:a",
      "all topic:_schemas",
      "write topic:_schemas",
      "cluster-action cluster",
    ];
    const others = [
      "describe cluster",
      "describe-tokens user:a",
      "all topic:*",
      "read topic:_schemas",
      "all topic:orders",
      "all delegation-token:_schemas",
    ];
    target.addAcls(
      ...rights.map((right, at) => `allow ${at} ${right}`),
      ...others.map((right) => `allow other ${right}`),
      "deny other all cluster",
    );
    const users = (...names: unknown[]) => new Set(names.map((name) => `User:${name}`));
    expect(await operatorsOf(target)).toEqual({
      vital: users("ANONYMOUS", 7),
      all: users("ANONYMOUS", ...rights.keys()),
      superUsers: users(),
      isComplete: false,
    });
    target.faults.acls = "SECURITY_DISABLED";
    Object.assign(target.options, { sasl: { username: "me" } });
    expect(await operatorsOf(target)).toMatchObject({ all: users("me"), isComplete: true });
    target.settings["sasl.enabled.mechanisms"] = "SCRAM-SHA-256";
    Object.assign(target.options, { sasl: {} });
    expect(await operatorsOf(target)).toMatchObject({ all: users("ANONYMOUS"), isComplete: false });
    target.faults = {};
    intercept(target, ApiKey.DescribeUserScramCredentials, async ({ withLogins }) => ({
      logins: withLogins ? { own: "User:me", superUsers: ["User:root"] } : null,
    }));
    expect(await operatorsOf(target)).toMatchObject({ vital: users("me", "root", 7), isComplete: true });
  }),
);
