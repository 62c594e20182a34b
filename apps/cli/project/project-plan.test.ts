// Tests the order of a project's changes, and what `blum apply` makes and says when one of them is in the way.
import { aclsOf } from "@blumfeld/operations/desired/access-changes";
import { besideOthers } from "@blumfeld/operations/desired/change-batches";
import { parseDesiredState } from "@blumfeld/operations/desired/desired-state";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { CliFailure } from "@blumfeld/terminal/failure";
import { expect, test, vi } from "vitest";
import { applyProject, planProject } from "./project-plan.ts";

/** By name. */
type Changes = Record<string, Partial<PlannedChange>>;

async function apply(ofTopics: Changes, ofConnectors: Changes, flags = {}, file = "connectors: { old: absent }") {
  const made: string[] = [];
  const changes = (kind: string, given: Changes) =>
    Object.entries(given).map(([name, fields]): PlannedChange => {
      return { action: "create", kind, name, details: [], make: async () => void made.push(name), ...fields };
    });
  const admin = {
    describeCluster: async () => ({ authorizedOperations: null }),
    describeConfigs: async () => [{ entries: [], error: null }],
    alterConfigs: async () => [{ error: null }],
  };
  const cluster = {
    withAdmin: vi.fn().mockImplementation((_io, _flags, work) => work(admin)),
    brokerLeftovers: async () => [],
    labelTopics: async () => {},
    topicChanges: async () => changes("topic", ofTopics),
    serviceChanges: vi.fn(async () => changes("connector", ofConnectors)),
  };
  const io = { out: vi.fn(), error: vi.fn(), environment: {} };
  const failure = await applyProject(
    { io, flags, project: parseDesiredState(file, "blum.yaml") } as never,
    cluster,
  ).then(
    () => null,
    ({ message, nextStep }: CliFailure) => `${message}\n${nextStep}`,
  );
  return { cluster, made, failure, out: io.out.mock.calls.join(""), errors: io.error.mock.calls.join("") };
}

test("connectors are deleted before topics change, and created afterwards", async () => {
  const { made, out } = await apply({ orders: {} }, { new: {}, old: { action: "delete" } });
  expect(made).toEqual(["old", "orders", "new"]);
  expect(out).toContain("3 changes made\n");
});

test("a file may have only the settings of brokers and groups", async () => {
  const file =
    "{ brokers: { default: { log.retention.ms: 5 } }, groups: { billing: { consumer.session.timeout.ms: 50000 } } }";
  const { out } = await apply({}, {}, {}, file);
  expect(out).toMatch(/broker default .*group billing /s);
});

test("the permissions to grant are not confused with those to revoke", async () => {
  const acls = { acls: ["allow User:granted read topic:orders"], absentAcls: ["allow User:revoked read topic:orders"] };
  const describeAcls = async () => aclsOf(acls.absentAcls[0]!);
  const admin = { describeCluster: async () => ({ authorizedOperations: null }), describeAcls };
  const project = { ...parseDesiredState("topics: {}", "blum.yaml"), ...acls };
  const nothing = async () => [];
  const cluster = {
    brokerLeftovers: nothing,
    labelTopics: async () => {},
    serviceChanges: nothing,
    topicChanges: nothing,
  };
  const changes = await planProject({ io: {}, project } as never, admin as never, cluster as never);
  expect(changes).toMatchObject([
    { action: "create", name: expect.stringContaining("granted") },
    { action: "delete", name: expect.stringContaining("revoked") },
  ]);
});

test("a change that may be denied comes first, or else nothing is changed", async () => {
  const ofTopics = { orders: {}, former: { mayBeDenied: true } };
  expect((await apply(ofTopics, { new: {} })).made).toEqual(["former", "orders", "new"]);
  const { failure, made } = await apply(ofTopics, { old: { action: "delete" } });
  expect(failure).toMatch(/^topic former: you have no Delete permission.*\nnothing was changed/);
  expect(made).toEqual([]);
});

test("all obstacles are named, and --yes does not override them", async () => {
  const { failure, made } = await apply(
    { a: {}, b: { obstacle: "too few" } },
    { c: { obstacle: "invalid" } },
    { yes: true },
  );
  expect(failure).toContain("topic b: too few\nconnector c: invalid\nnothing was changed");
  expect(made).toEqual([]);
});

test("a plan with a dangerous change is only shown, unless --yes is given", async () => {
  const { failure, made, out } = await apply({ a: {} }, { b: { needsYes: true } });
  expect(failure).toContain("blum apply --yes");
  expect(out).toContain("2 changes needed\n");
  expect(made).toEqual([]);
  expect((await apply({ a: {} }, { b: { needsYes: true } }, { yes: true })).made).toEqual(["a", "b"]);
});

test("a failure ends the run, which says how far it got and has printed its warnings", async () => {
  const failing = { warnings: ["keys move"], make: () => Promise.reject(new CliFailure("refused")) };
  const { errors, failure, made } = await apply({ a: {}, b: { isUnchanged: true }, c: failing, d: {} }, {});
  expect(failure).toContain("topic c: refused\n1 of 3 changes were made");
  expect(errors).toContain("keys move");
  expect(made).toEqual(["a", "b"]);
});

test("a warning is printed once, and JSON has it too", async () => {
  const ofTopics: Changes = { a: { warnings: ["keys move"], make: async (_admin, warn) => warn!("a group lags") } };
  const { errors, out } = await apply(ofTopics, {});
  expect(errors).toMatch(/warning:.* keys move\n.*warning:.* a group lags\n/);
  expect(out).not.toContain("keys move");
  expect(JSON.parse((await apply(ofTopics, {}, { json: true })).out).changes[0].warnings).toEqual(["keys move"]);
});

test("each refusal of a step is named, its other changes are made, and later kinds are not begun", async () => {
  const refused = (text: string) => besideOthers(() => Promise.reject(new CliFailure(text)));
  const { failure, made } = await apply(
    { a: refused("no"), b: besideOthers(async () => {}), c: refused("never") },
    { d: {} },
  );
  expect(failure).toContain("topic a: no\ntopic c: never\n1 of 4 changes were made");
  expect(made).toEqual([]);
});
