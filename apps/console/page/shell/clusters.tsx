// Leads to the other clusters of a console that has several. Each has a page of its own, with its own login.
import type { ClusterLink } from "../../contract/index.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { Icon } from "../parts/icons.tsx";
import { Menu } from "../parts/menu.tsx";

/** Opens the same list in the other cluster. The page of one topic, group or job would name what may not be there. */
function goToCluster({ url }: ClusterLink): void {
  const list = /^#\/(topics|groups|pipeline|schemas|connectors|sql|access|cluster|changes)\b/.exec(location.hash);
  location.assign(url + (list?.[0] ?? ""));
}

export function ClusterMenu() {
  const clusters = useStore(session).value?.clusters ?? [];
  if (clusters.length === 0) return null;
  const items = clusters.map((one) => ({ label: one.name, isChosen: one.isShown, act: () => goToCluster(one) }));
  return (
    <Menu look="quiet" label="Switch cluster" items={items}>
      <Icon name="down" />
    </Menu>
  );
}

/** For the login form, which covers the menu. */
export function OtherClusters() {
  const others = (useStore(session).value?.clusters ?? []).filter(({ isShown }) => !isShown);
  if (others.length === 0) return null;
  return (
    <p class="muted">
      Other clusters:{" "}
      {others.map(({ name, url }, index) => (
        <span key={url}>
          {index > 0 && ", "}
          <a href={url}>{name}</a>
        </span>
      ))}
    </p>
  );
}
