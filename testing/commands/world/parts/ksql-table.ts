// A user's ksqlDB aggregate.
import { commitRequests } from "../machine/trap.ts";
import { idsInTable, ordersTopic, type Part } from "./part.ts";

const topic = "ksql-table";

export const ksqlTable: Part = {
  name: "ksql-table",
  guarantee: { delivery: "exactly once" },
  holds: ["paused"],
  async start(world) {
    const streamsProperties = {
      "auto.offset.reset": "earliest",
      ...(world.machine.needsOldSettings && { "processing.guarantee": "exactly_once_v2" }),
    };
    const run = <Result>(ksql: string) =>
      world.users.call<[Result]>("app", "ksql", "POST /ksql", { ksql, streamsProperties });
    await run(
      `CREATE STREAM orders (id INT, customer STRING) WITH (KAFKA_TOPIC='${ordersTopic}', VALUE_FORMAT='JSON');`,
    );
    // An aggregate needs a rebuild when its input gets more partitions, so it reads a copy whose number is fixed.
    await world.users.createTopic("ksql-copy", 2);
    await run("CREATE STREAM copies WITH (KAFKA_TOPIC='ksql-copy') AS SELECT * FROM orders PARTITION BY customer;");
    const [{ commandStatus }] = await run<{ commandStatus: { queryId: string } }>(
      `CREATE TABLE lists WITH (KAFKA_TOPIC='${topic}') AS SELECT customer, COLLECT_LIST(id) ids FROM copies GROUP BY customer;`,
    );
    const { queryId } = commandStatus;
    return {
      listing: () => ({ list: "queries", key: queryId }),
      commit: { by: "ksql", request: commitRequests.endTransaction },
      output: () => idsInTable(world, topic),
      async status() {
        const [{ queryDescription }] = await run<{ queryDescription: Record<string, unknown> }>(`EXPLAIN ${queryId};`);
        return [queryDescription.state, queryDescription.queryErrors];
      },
      holds: {
        async paused() {
          await run(`PAUSE ${queryId};`);
          return () => run(`RESUME ${queryId};`);
        },
      },
    };
  },
};
