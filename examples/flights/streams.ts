// `npx tsx examples/flights/main.ts streams`: a streams application counts twenty thousand real flights by airport
// while they come in. Its broker runs in this process.
import { json } from "@blumfeld/client";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";
import { type Airport, sendAndShowFlights, withFlightsBroker } from "./airport-board.ts";
import { flightsTopic } from "./flights.ts";

export async function runStreams(): Promise<void> {
  const builder = new StreamsBuilder();
  builder
    .stream(flightsTopic)
    .groupByKey()
    .aggregate<Airport>(
      () => ({ flights: 0, late: 0 }),
      (_airport, { delay }, { flights, late }) => ({ flights: flights + 1, late: late + (delay >= 15 ? 1 : 0) }),
      { store: "airports", value: json<Airport>() },
    );
  await withFlightsBroker(2, async (bootstrapServers) => {
    const options = { bootstrapServers, applicationId: "airports", defaultStoreType: "memory" } as const;
    await using app = new KafkaStreams(builder.build(), options);
    await app.start();
    await sendAndShowFlights(bootstrapServers, app);
  });
}
