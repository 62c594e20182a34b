import { replacedPrefix } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { problemLines, someTopics } from "../inventory/test-support/steps.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { steadyProducersDuring, surveyOf } from "./survey.ts";

test(
  "a survey names what it cannot read or is told to leave out",
  withFakes(async ({ source }) => {
    for (const name of ["z", "a", "secret", "__mine", "__consumer_offsets", "_catalog"])
      source.add(name, { configs: { "segment.ms": "5" } });
    for (const id of ["slow", "hidden", "g"]) source.commit(id, "a", 0);
    source.commit("other", "z", 0);
    source.addAcls("allow ana read topic:a", "allow ana read topic:z");
    source.nodes.push({ nodeId: 1, host: "east", port: 1 }, { nodeId: 2, host: "127.0.0.1", port: 2 });
    source.faults = { "describe secret": refusal, "group slow": outage, "group hidden": refusal };
    const options = { withKeys: false, ...someTopics("a", "secret") };
    const omitted = [{ subject: "topics", kind: "doubtful", text: expect.stringContaining(": __mine, _catalog, z.") }];
    const survey = await surveyOf(source, options);
    expect(survey).toMatchObject({
      addresses: ["east:1", "127.0.0.1:2", "[::1]:1"],
      acls: [{ resourceName: "a" }],
      groups: [{ id: "g" }],
      inventory: { omitted, state: { omitted } },
    });
    expect([...survey.topics.values()]).toEqual([{ own: { "segment.ms": "5" }, inherited: {} }, null]);
    expect((await surveyOf(source, { ...options, copiesAcls: false })).acls).toEqual([]);
    source.faults.acls = refusal;
    source.stub({ describeUsers: () => Promise.reject(source.failure(outage)) });
    expect(problemLines((await surveyOf(source, options)).problems)).toMatchInlineSnapshot(`
  [
    "doubtful settings: This user may not read the settings of secret in the source. The copies keep their records forever, and are not compacted. [allow the user DescribeConfigs on these topics]",
    "doubtful groups: The offsets of the groups hidden are not copied: east: no (TOPIC_AUTHORIZATION_FAILED)",
    "doubtful acls: This user may not read the ACLs, so they are not copied. [allow the user Describe on the cluster, or start the backup with --no-acls]",
    "doubtful inventory: Users, quotas, settings and keys are not being saved: east: no (REQUEST_TIMED_OUT)",
  ]
`);
    source.faults.acls = outage;
    await expect(surveyOf(source, options)).rejects.toThrow(outage);
  }),
);

test(
  "a producer is steady if the same transaction is open before and after the work",
  withFakes(async ({ source }) => {
    const states = [1, 2, 3, 4, 5, 6].map((producerId) => ({
      producerId,
      producerEpoch: 0,
      transactionStartTimeMs: 9,
      errorCode: producerId === 2 ? 1 : 0,
      transactionState: producerId === 3 ? "PrepareCommit" : "Ongoing",
    }));
    const request = vi.fn(async ({ nodeId }: { nodeId: number }) =>
      nodeId === 0 ? { transactionStates: states } : Promise.reject(source.failure(outage)),
    );
    source.stub({
      request,
      listTransactions: async () =>
        [0, 1].map((coordinatorId) => ({ coordinatorId, transactionalId: `t${coordinatorId}` })),
    });
    const work = async () => {
      states[3]!.producerEpoch++;
      states[4]!.transactionStartTimeMs++;
      return "done";
    };
    expect(await steadyProducersDuring(source, work)).toEqual({ result: "done", steadyProducers: [1, 6] });
    expect(request).toHaveBeenLastCalledWith(
      { nodeId: 1 },
      ApiKey.DescribeTransactions,
      { transactionalIds: ["t1"] },
      { timeoutMs: 2_000 },
    );
    states.length = 0;
    await steadyProducersDuring(source, async () => {});
    expect(request).toHaveBeenCalledTimes(6);
    request.mockRejectedValue(new Error("broken"));
    await expect(steadyProducersDuring(source, work)).rejects.toThrow("broken");
  }),
);

test(
  "a survey reports the topics that a switch has replaced",
  withFakes(async ({ source }) => {
    source.add("a", { configs: { "blumfeld.follows": `${replacedPrefix}west` } });
    source.add("b");
    const { problems } = await surveyOf(source, { withKeys: false, ...someTopics("a", "b") });
    const text = expect.stringContaining("The cluster west has taken a over");
    expect(problems).toMatchObject([{ subject: "replaced", kind: "missing", text }]);
  }),
);
