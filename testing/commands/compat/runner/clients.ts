// All clients that `npm run check -- compat` can run, in the order in which they run.
import { client as franzGo } from "../franz-go/client.ts";
import { client as java } from "../java/client.ts";
import { clients as javaCoordinators } from "../java-coordinators/client.ts";
import { clients as kafkaCoordinatorTools } from "../kafka-coordinator-tools/client.ts";
import { client as kafkaGo } from "../kafka-go/client.ts";
import { client as kafkaToolNames } from "../kafka-tool-names/client.ts";
import { client as kafkaTools } from "../kafka-tools/client.ts";
import { client as kafkajs } from "../kafkajs/client.ts";
import { client as kcat, formsClient as kcatForms } from "../kcat/client.ts";
import { client as librdkafka } from "../librdkafka/client.ts";
import { client as platformaticKafka } from "../platformatic-kafka/client.ts";
import { client as sarama } from "../sarama/client.ts";
import type { CompatClient } from "./client.ts";

export const clients: readonly CompatClient[] = [
  java,
  ...javaCoordinators,
  librdkafka,
  franzGo,
  sarama,
  kafkaGo,
  kafkajs,
  platformaticKafka,
  kcat,
  kcatForms,
  kafkaTools,
  kafkaToolNames,
  ...kafkaCoordinatorTools,
];

/**
 * The compatibility checks that use three nodes unless --nodes says otherwise: those with transactions, because only with several nodes are transaction markers
 * and verifications sent between brokers. The other checks use one node, which keeps the default run quick.
 */
export const onThreeNodes: ReadonlySet<string> = new Set(["java-transactions", "franz-go"]);
