// The SQL gateway, with the REST API of Flink's gateway.
//
//   await using gateway = await startSqlGateway({ bootstrapServers: "127.0.0.1:9092" });
//   gateway.url                                                 // http://127.0.0.1:8084
import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import { type RunningService, type ServiceOptions, startService } from "@blumfeld/service";
import { sqlServiceOf } from "../gateway/gateway-service.ts";

export interface SqlGatewayOptions extends ServiceOptions {
  /** The connectors of Kafka Connect that tables can use, such as those of `@blumfeld/connectors`. Default: none. */
  readonly connectors?: readonly (SourceConnector | SinkConnector)[];
}

export function startSqlGateway({ connectors = [], ...options }: SqlGatewayOptions): Promise<RunningService> {
  return startService(sqlServiceOf(connectors), options);
}
