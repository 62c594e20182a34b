// The events of logins: a password or a certificate is replaced, or a certificate is about to end.

import { X509Certificate } from "node:crypto";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createBrokerCertificate } from "@blumfeld/cli/secure/certificates.ts";
import { askDoctor } from "../health/doctor.ts";
import { dayMs } from "../machine/clocks.ts";
import { housekeeping } from "../waiting.ts";
import type { World } from "../world.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

const validDays = 397;
const leftDays = 20;

async function useEndingCertificate(world: World): Promise<void> {
  const { clocks, machine } = world;
  const read = (name: string): string => readFileSync(machine.site.secureFile(name), "utf8");
  async function install(text: string): Promise<void> {
    writeFileSync(machine.site.secureFile("next.pem"), text);
    renameSync(machine.site.secureFile("next.pem"), machine.site.secureFile("broker.pem"));
    await housekeeping();
  }
  const usual = read("broker.pem");
  const authority = { certificate: read("ca.pem"), privateKey: read("ca-key.pem") };
  // A listener refuses a successor that lacks one of its names.
  const names = new X509Certificate(usual).subjectAltName!.split(", ");
  const hosts = names.map((name) => name.slice(name.indexOf(":") + 1));
  const issuedMs = clocks.wallMs - (validDays - leftDays) * dayMs;
  const { certificate, privateKey } = await createBrokerCertificate(authority, hosts, issuedMs);
  await install(privateKey + certificate);
  const isAnnounced = (await askDoctor(world)).some(({ check }) => check === "certificates");
  const isRenewed = !read("broker.pem").includes(certificate);
  if (isRenewed) return;
  if (!isAnnounced) world.faults.set("doctor", `it says nothing about a certificate that ends in ${leftDays} days`);
  await install(usual);
}

export const loginEvents: readonly WorldEvent[] = [
  fixedEvent("password", "a connector's owner gets a new password", ({ users }) => users.replaceMemberPassword()),
  fixedEvent("certificate", "blum starts with a new certificate", async ({ machine }) => {
    await machine.site.stop();
    rmSync(machine.site.secureFile("broker.pem"));
    await machine.site.start();
  }),
  fixedEvent("ending", "a certificate that ends soon is replaced while blum runs", useEndingCertificate),
];
