// The events of logins: a password or a certificate is replaced.
import { rmSync } from "node:fs";
import { fixedEvent, type WorldEvent } from "./event.ts";

export const loginEvents: readonly WorldEvent[] = [
  fixedEvent("password", "a connector's owner gets a new password", ({ users }) => users.replaceMemberPassword()),
  fixedEvent("certificate", "blum starts with a new certificate", async ({ machine }) => {
    await machine.stop();
    rmSync(machine.secureFile("broker.pem"));
    await machine.start();
  }),
];
