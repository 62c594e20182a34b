// What stands around every page: the bar on top, the list of pages, the line that says what does not answer, the login when the session has ended, and the open
// dialog.
import { Component, type ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { consoleName } from "../../contract/mark.ts";
import { isLoginNeeded } from "../lib/api.ts";
import { closeDialog, openDialog, openedDialog } from "../lib/dialogs.ts";
import { useKeys } from "../lib/keys.ts";
import { address, go } from "../lib/navigation.ts";
import { rememberPage } from "../lib/preferences.ts";
import { session } from "../lib/session.ts";
import { useStore } from "../lib/store.ts";
import { Announcements } from "../parts/announce.tsx";
import { Empty } from "../parts/notice.tsx";
import { AwayNotice } from "./away.tsx";
import { KeysHelp } from "./help.tsx";
import { LoginDialog } from "./login.tsx";
import { BottomBar, SideBar } from "./navigation-bars.tsx";
import { linksFor, pageLinks } from "./pages.ts";
import { openPalette } from "./palette.tsx";
import { pageFor } from "./routes.tsx";
import { TopBar } from "./top-bar.tsx";

export function Frame() {
  const { value } = useStore(session);
  const needsLogin = useStore(isLoginNeeded);
  const dialog = useStore(openedDialog);
  const keys = Object.fromEntries(linksFor(value).map((page) => [`g ${page.key}`, () => go(page.path)]));
  useKeys({
    ...keys,
    "?": () => openDialog((close) => <KeysHelp onClose={close} />),
    "/": () => {
      const filter = document.querySelector<HTMLElement>("[data-filter]");
      filter?.focus();
      return filter !== null;
    },
  });
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      if (event.key.toLowerCase() !== "k" || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey)
        return;
      event.preventDefault();
      openPalette();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);

  return (
    <>
      <div class="frame">
        <button type="button" class="button skip" onClick={() => document.getElementById("main")?.focus()}>
          To the content
        </button>
        <TopBar />
        <SideBar />
        <Main hasCluster={value !== null && value.cluster !== null} />
        <BottomBar />
      </div>
      {dialog !== null && <div key={dialog.count}>{dialog.render(closeDialog)}</div>}
      {needsLogin && <LoginDialog />}
      <Announcements />
    </>
  );
}

function Main({ hasCluster }: { hasCluster: boolean }) {
  const { path, query } = useStore(address);
  const main = useRef<HTMLElement>(null);
  const { title, content } = pageFor(path, query);
  const place = path.join("/");
  const isFirst = useRef(true);
  useEffect(() => {
    document.title = `${title} · ${consoleName}`;
    if (path.length > 0) rememberPage(title, location.hash);
    // Moves the focus to the new page, so that screen readers begin to read it. On the first page, they do that by themselves.
    if (
      !isFirst.current &&
      (document.activeElement === document.body || document.activeElement?.closest(".side, .bottom"))
    )
      main.current?.focus({ preventScroll: true });
    isFirst.current = false;
  }, [place, title]);
  return (
    <main id="main" ref={main} tabIndex={-1}>
      <AwayNotice />
      {hasCluster && <Guard key={place}>{content}</Guard>}
    </main>
  );
}

/** If a fault in the code stops one page, the frame and the other pages still work. */
class Guard extends Component<{ children: ComponentChildren }, { error: Error | null }> {
  override state = { error: null as Error | null };

  static override getDerivedStateFromError(error: Error): { error: Error } {
    return { error };
  }

  override render() {
    const { error } = this.state;
    if (error === null) return this.props.children;
    return (
      <Empty
        isPage
        title="This page has a fault"
        action={
          <button type="button" class="button" onClick={() => this.setState({ error: null })}>
            Show it again
          </button>
        }
      >
        Nothing in the cluster was changed by it. The browser's console has the details: {error.message}
      </Empty>
    );
  }
}

/** Whether the navigation has a page for addresses that begin with this name. */
export const isPage = (name: string): boolean => pageLinks.some((page) => page.covers.includes(name));
