// A NestJS microservice over Kafka that answers requests and receives events. NestJS's transport imports kafkajs. Install @blumfeld/kafkajs under that name,
// as docs/apps/client/kafkajs.md shows.
import "reflect-metadata";
import { Controller, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import {
  ClientKafka,
  EventPattern,
  MessagePattern,
  type MicroserviceOptions,
  Payload,
  Transport,
} from "@nestjs/microservices";
import { firstValueFrom } from "rxjs";

const brokers = (process.env.BOOTSTRAP_SERVERS ?? "localhost:9092").split(",");
const consumer = { groupId: "prices", heartbeatInterval: 200, maxWaitTimeInMs: 200 };
let hear: () => void = () => {};
const heard = new Promise<void>((resolve) => {
  hear = resolve;
});

@Controller()
class PricesController {
  /** NestJS sends what this method returns to the reply topic that the request names. */
  @MessagePattern("price.total")
  total(@Payload() prices: number[]): number {
    return prices.reduce((sum, price) => sum + price, 0);
  }

  @EventPattern("order.placed")
  placed(@Payload() order: { id: string }): void {
    console.log(`placed: ${order.id}`);
    hear();
  }
}

@Module({ controllers: [PricesController] })
class PricesModule {}

const service = await NestFactory.createMicroservice<MicroserviceOptions>(PricesModule, {
  transport: Transport.KAFKA,
  options: { client: { clientId: "prices", brokers }, consumer, subscribe: { fromBeginning: true } },
  logger: false,
});
await service.listen();

const client = new ClientKafka({ client: { clientId: "shop", brokers }, consumer });
client.subscribeToResponseOf("price.total");
await client.connect();
console.log(`total: ${await firstValueFrom(client.send("price.total", [12, 30]))}`);
await firstValueFrom(client.emit("order.placed", { id: "o-17" }));
await heard;
await client.close();
await service.close();

// prints
// total: 42
// placed: o-17
