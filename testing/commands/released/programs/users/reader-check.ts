// Sends a ticket of another region, which only this program's own reader would refuse.
import { json, Producer, topic } from "@blumfeld/client";

function ownTicket(parsed: unknown): { region: string } {
  const ticket = parsed as { region: string };
  if (ticket.region !== "north") throw new Error("the ticket is for another region");
  return ticket;
}

await using producer = new Producer({ bootstrapServers: process.argv[2]! });
await producer.send({ topic: topic("tickets", json(ownTicket)), value: { region: "south" } });
