// The page about the cluster's brokers and controllers, with a tab for each part.
import type { ComponentChild } from "preact";
import { formatAddress } from "../../lib/address.ts";
import { session } from "../../lib/session.ts";
import { useStore } from "../../lib/store.ts";
import { BrokersTab } from "./brokers-tab.tsx";
import { CopiesTab } from "./copies-tab.tsx";
import { DamageTab } from "./damage-tab.tsx";
import { ClientsTab, FeaturesTab } from "./features-tab.tsx";
import { MovesTab } from "./moves-tab.tsx";
import { QuorumTab } from "./quorum-tab.tsx";
import { ClusterSettings } from "./settings-tab.tsx";
import { TransactionsTab } from "./transactions-tab.tsx";

export function ClusterPage({ tab }: { tab: string }) {
  const { value } = useStore(session);
  const cluster = value?.cluster;
  const hasClients = value?.services.mqtt !== null || value?.services.rest !== null;
  const tabs: (readonly [id: string, title: string, content: () => ComponentChild])[] = [
    ["brokers", "Brokers", () => <BrokersTab />],
    ["quorum", "Quorum", () => <QuorumTab />],
    ["moves", "Moves", () => <MovesTab />],
    ["damage", "Damage", () => <DamageTab />],
    ["copies", "Standby and backup", () => <CopiesTab />],
    ["transactions", "Transactions", () => <TransactionsTab />],
    ["settings", "Settings", () => <ClusterSettings />],
    ["features", "Features", () => <FeaturesTab />],
  ];
  if (hasClients) tabs.push(["clients", "MQTT and REST", () => <ClientsTab />]);
  const shown = tabs.find(([id]) => id === tab) ?? tabs[0]!;
  return (
    <>
      <header class="page-head">
        <h1>Cluster</h1>
        <span class="facts">
          {cluster && (
            <>
              {cluster.software ?? "Kafka"} at {cluster.bootstrap} · id <span class="data">{cluster.id}</span>
            </>
          )}
        </span>
      </header>
      <nav class="tabs" aria-label="About the cluster">
        {tabs.map(([id, title]) => (
          <a key={id} href={formatAddress(["cluster", id])} aria-current={id === shown[0] ? "page" : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <div class="stack">{shown[2]()}</div>
    </>
  );
}
