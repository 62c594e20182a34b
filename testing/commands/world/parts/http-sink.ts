// A team's connector, which sends the orders to an API that asks for the team's secret.

import { text } from "node:stream/consumers";
import { noOrder } from "../judge.ts";
import { commitRequests } from "../machine/trap.ts";
import { until } from "../waiting.ts";
import { startConnector } from "./connector.ts";
import { idsIn, ordersTopic, type Part } from "./part.ts";

const secret = "key-of-the-api";

export const httpSink: Part = {
  name: "http-sink",
  guarantee: { delivery: "at least once" },
  announcesGaps: true,
  holds: ["paused", "stopped", "failed", "cut off"],
  async start(world) {
    const ids: number[] = [];
    let statusCode = 200;
    const address = await world.serve(async (request, response) => {
      const body = await text(request);
      response.statusCode = request.url === `/?token=${secret}` ? statusCode : 401;
      if (response.statusCode === 200) ids.push(...idsIn(body));
      response.end();
    });
    const team = await world.machine.site.blum("team", "create", "shop", "--members=member", `--hosts=${address}`);
    if (team.code !== 0) throw new Error(team.output);
    await world.users.call("member", "connect", "PUT /secrets/shop-api", { value: secret });
    const { call, holds, listing, status } = await startConnector(world, "member", "shop-http-sink", {
      "connector.class": "HttpSink",
      "http.api.url": `http://${address}/?token=\${secret:shop-api}`,
      "retry.on.status.codes": "500-",
      "max.retries": "1000",
      "retry.backoff.ms": "200",
      topics: ordersTopic,
    });
    return {
      status,
      listing,
      commit: { by: "connect", request: commitRequests.offsetCommit },
      output: async () => [...ids],
      holds: {
        ...holds,
        async "cut off"() {
          statusCode = 503;
          return () => {
            statusCode = 200;
          };
        },
        async failed() {
          statusCode = 400;
          await world.sendRaw(JSON.stringify(world.rowOf(noOrder)));
          await until("the refused request has failed the task", async () => (await status()).includes('"FAILED"'));
          return () => {
            statusCode = 200;
            return call("POST", "restart?includeTasks=true");
          };
        },
      },
    };
  },
};
