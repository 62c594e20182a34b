// Gives the rows of a trial to the services that write for their clients: the REST proxy and the MQTT gateway.
import { startMqtt } from "@blumfeld/mqtt";
import { startRestProxy } from "@blumfeld/rest-proxy";
import { expect } from "vitest";
import { pingreq, publish } from "../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../support/mqtt/socket-client.ts";
import { answersIn, RestClient } from "../../support/service/rest-client.ts";
import { metricIn, type Outcome, patiently, type Trial } from "./trial.ts";

/** `post` sends the rows, and returns the error in the response for the second one. */
async function throughProxy(trial: Trial, post: (rest: RestClient) => Promise<unknown>): Promise<Outcome> {
  await using proxy = await startRestProxy({ bootstrapServers: trial.bootstrapServers, port: 0 });
  const error = await post(new RestClient(proxy.url));
  const count = metricIn(await proxy.metrics.render(), "blumfeld_rest_records_refused_total");
  return { failure: error == null ? null : String(error), isPassed: error == null, count };
}

export function restV2(trial: Trial): Promise<Outcome> {
  const records = trial.rows.map(({ key, partition, value }) => ({
    key: key && btoa(key),
    value: btoa(value),
    partition,
  }));
  const headers = { "content-type": "application/vnd.kafka.binary.v2+json" };
  return throughProxy(trial, async (rest) => {
    const { body } = await rest.ask("POST", `/topics/${trial.output}`, { body: { records }, headers });
    return (body as { offsets: { error: string | null }[] }).offsets[1]!.error;
  });
}

export function restV3(trial: Trial): Promise<Outcome> {
  const lines = trial.rows.map(({ key, partition, timestamp, value }) =>
    JSON.stringify({
      partition_id: partition,
      timestamp: timestamp === undefined ? undefined : new Date(timestamp).toISOString(),
      key: key === null ? undefined : { type: "STRING", data: key },
      value: { type: "STRING", data: value },
    }),
  );
  return throughProxy(trial, async (rest) => {
    const { clusterId } = await trial.admin.describeCluster();
    const path = `/v3/clusters/${clusterId}/topics/${trial.output}/records`;
    return answersIn((await rest.ask("POST", path, { body: lines.join("\n") })).text)[1]!.message;
  });
}

/** A client of MQTT 3.1.1 cannot be told of a refusal, and neither can one that publishes with QoS 0. */
export async function mqtt(trial: Trial, version: 4 | 5, qos: number): Promise<Outcome> {
  const { bootstrapServers, input, logger, output, rows } = trial;
  const properties = { "blumfeld.topic.rules": `rows/{key}=${output}:{key}`, "mqtt.message.max.bytes": "2000000" };
  await using gateway = await startMqtt({ bootstrapServers, port: 0, properties, logger });
  // Only a session that outlives its connection has its messages of QoS 2 written in transactions.
  const fields = {
    clientId: input,
    isClean: false,
    ...(version === 5 && { properties: { sessionExpirySeconds: 60 } }),
  };
  const [client] = await SocketClient.connect(gateway.url, version, fields);
  const packets = rows.map(({ key, value }, index) =>
    Buffer.from(publish(version, { topic: `rows/${key}`, payload: value, qos, packetId: index + 1 })),
  );
  // Nothing acknowledges QoS 0, so the response to a ping shows that the gateway has read the messages.
  client.send(...packets, ...(qos === 0 ? [pingreq] : []));
  const responses = await client.take(qos === 0 ? 1 : rows.length);
  const codes = qos === 0 ? [] : responses.map(({ code }) => code);
  const name = qos === 0 ? "blumfeld_mqtt_lost_messages_total" : "blumfeld_mqtt_refused_total";
  const counted = async () => metricIn(await gateway.metrics.render(), name);
  await expect.poll(counted, patiently).toBeGreaterThan(0);
  client.drop();
  const failure = codes.some((code) => code !== 0) ? `reason codes ${codes.join(" ")}` : null;
  return { failure, isPassed: failure === null, count: await counted() };
}
