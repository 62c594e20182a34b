// A page whose code is loaded when it is first opened, so that the first page stays small.
import type { FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import { FailureNotice, Waiting } from "../parts/notice.tsx";

const failure = {
  code: "NOT_FOUND",
  message: "this page could not be loaded",
  nextStep: "the console may have been stopped or updated",
};

export function lazyPage(load: () => Promise<FunctionComponent>): FunctionComponent {
  let Page: FunctionComponent | null = null;
  return () => {
    const [state, setState] = useState<"loading" | "loaded" | "failed">("loading");
    useEffect(() => {
      load().then(
        (loaded) => {
          Page = loaded;
          setState("loaded");
        },
        () => setState("failed"),
      );
    }, []);
    if (Page !== null) return <Page />;
    return state === "failed" ? <FailureNotice failure={failure} retry={() => location.reload()} /> : <Waiting />;
  };
}
