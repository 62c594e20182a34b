// The bar on top: which cluster this is, the command palette, the time zone of the whole page, the user.
import { consoleName, markUrl } from "../../contract/mark.ts";
import { post, serviceAwaySince } from "../lib/api.ts";
import { openDialog } from "../lib/dialogs.ts";
import { density, theme, timeZone } from "../lib/preferences.ts";
import { session, takeSession } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { zoneLabel } from "../lib/time.ts";
import { Icon } from "../parts/icons.tsx";
import { Menu, type MenuItem } from "../parts/menu.tsx";
import { ClusterMenu } from "./clusters.tsx";
import { KeysHelp } from "./help.tsx";
import { openPalette } from "./palette.tsx";
import { ZoneDialog } from "./zone.tsx";

export function TopBar() {
  const { value } = useStore(session);
  const zone = useStore(timeZone);
  const cluster = value?.cluster ?? null;
  const isConsoleAway = useStore(serviceAwaySince) !== null;
  const isWell = cluster !== null && cluster.awaySinceMs === null && !isConsoleAway;
  const isProduction = cluster?.environment?.toLowerCase().startsWith("prod") ?? false;
  const isMac = navigator.platform.startsWith("Mac");
  return (
    <header class={`top${isProduction ? " production" : ""}`}>
      <a class="brand" href="#/" aria-label={consoleName}>
        <img src={markUrl} width="26" height="26" alt="" />
        <span>
          Blumfeld <span class="muted">Console</span>
        </span>
      </a>
      <a class="cluster" href="#/" title={cluster === null ? undefined : `Cluster ${cluster.id}, ${cluster.bootstrap}`}>
        <span class={`dot${isWell ? "" : " away"}`} />
        <span class="cut">{cluster === null ? "No cluster yet" : (cluster.label ?? cluster.bootstrap)}</span>
        {cluster?.environment && <span class={`badge ${isProduction ? "production" : ""}`}>{cluster.environment}</span>}
        {value?.isReadOnly && <span class="badge">read-only</span>}
      </a>
      <ClusterMenu />
      <button type="button" class="search-button" onClick={openPalette}>
        <Icon name="find" />
        <span class="words grow cut">Search, or say what to do</span>
        <kbd>{isMac ? "⌘ K" : "Ctrl K"}</kbd>
      </button>
      <div class="row push">
        <span class="wide-only">
          <Menu look="quiet" side="belowEnd" label="Time zone of the page" items={zoneItems(zone)}>
            {zoneLabel(zone)} <Icon name="down" />
          </Menu>
        </span>
        <UserMenu principal={value?.principal ?? null} zone={zone} />
      </div>
    </header>
  );
}

function zoneItems(zone: string): MenuItem[] {
  const zones = ["local", "UTC", ...(zone === "local" || zone === "UTC" ? [] : [zone])];
  return [
    ...zones.map((name) => ({ label: zoneLabel(name), isChosen: name === zone, act: () => timeZone.set(name) })),
    { label: "Another zone…", startsPart: true, act: () => openDialog((close) => <ZoneDialog onClose={close} />) },
  ];
}

function UserMenu({ principal, zone }: { principal: string | null; zone: string }) {
  const shown = useStore(theme);
  const rows = useStore(density);
  const themes = { system: "Colours as the system", light: "Light", dark: "Dark" } as const;
  const items: (MenuItem | false)[] = [
    ...(["system", "light", "dark"] as const).map((name) => ({
      label: themes[name],
      isChosen: name === shown,
      act: () => theme.set(name),
    })),
    {
      label: "Dense rows",
      isChosen: rows === "dense",
      startsPart: true,
      act: () => density.set(rows === "dense" ? "normal" : "dense"),
    },
    {
      label: `Time zone: ${zoneLabel(zone)}`,
      startsPart: true,
      act: () => openDialog((close) => <ZoneDialog onClose={close} />),
    },
    { label: "Keys", hint: "?", act: () => openDialog((close) => <KeysHelp onClose={close} />) },
    principal !== null && { label: "Log out", startsPart: true, act: () => void logOut() },
  ];
  return (
    <Menu look="quiet" side="belowEnd" items={items} label="Settings of this page">
      <span class="wide-only cut user">{principal ?? "View"}</span>
      <Icon name="more" />
    </Menu>
  );
}

async function logOut(): Promise<void> {
  const ended = await post("api/logout", {});
  takeSession(ended);
  if (ended.providerUrl !== null) location.assign(ended.providerUrl);
}
