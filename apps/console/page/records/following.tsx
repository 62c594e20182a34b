// Shows new records in the list of records as soon as they arrive. Starts and ends the `RecordFollower` that reads them, and draws the bar that says whether it
// runs or the user has pressed "Pause".
import { useEffect, useRef, useState } from "preact/hooks";
import { changeQuery } from "../lib/navigation.ts";
import { count } from "../lib/numbers.ts";
import { hasFollowed } from "../lib/preferences.ts";
import { Icon } from "../parts/icons.tsx";
import { type FollowState, RecordFollower } from "./follower.ts";
import type { RecordReader } from "./reader.ts";

export interface Following {
  readonly state: FollowState | null;
  toggle(): void;
}

export function useFollower(isOn: boolean, reader: RecordReader): Following {
  const [state, setState] = useState<FollowState | null>(null);
  const follower = useRef<RecordFollower | null>(null);
  useEffect(() => {
    if (!isOn) return;
    const made = new RecordFollower(reader.query, reader.before, reader.state.get().rows);
    follower.current = made;
    hasFollowed.set("yes");
    setState(made.state.get());
    // Several answers may come before the browser draws the next frame. They are then drawn together.
    let frame = 0;
    const stopListening = made.state.subscribe(() => {
      frame ||= requestAnimationFrame(() => {
        frame = 0;
        setState(made.state.get());
      });
    });
    // A user who scrolls away from the newest records wants to read. So no new records are added to the list, as if the user had pressed "Pause".
    const onScroll = (): void => {
      const top = document.querySelector(".records .list")?.getBoundingClientRect().top ?? 0;
      if (top < -80) made.hold(true);
    };
    addEventListener("scroll", onScroll, { passive: true });
    return () => {
      made.end();
      stopListening();
      cancelAnimationFrame(frame);
      removeEventListener("scroll", onScroll);
      follower.current = null;
      setState(null);
    };
  }, [isOn, reader]);

  return {
    state,
    toggle() {
      const isHeld = !(follower.current?.state.get().isHeld ?? false);
      if (!isHeld && document.querySelector(".records .list")!.getBoundingClientRect().top < 0)
        document.querySelector(".records")?.scrollIntoView();
      follower.current?.hold(isHeld);
    },
  };
}

/** `isFailureHandled`: the page deals with the follower's failure by itself, so it is not shown. */
export function FollowBar({ follower, isFailureHandled }: { follower: Following; isFailureHandled: boolean }) {
  const { state } = follower;
  const isHeld = state?.isHeld ?? false;
  return (
    <div class={`follow-bar${isHeld ? " held" : ""}`}>
      <button type="button" class="button small" onClick={() => follower.toggle()}>
        <Icon name={isHeld ? "play" : "pause"} />
        {isHeld ? "Resume" : "Pause"} <kbd>space</kbd>
      </button>
      <span>
        {state?.failure && !isFailureHandled ? (
          <span class="bad">{state.failure.message}. Trying again.</span>
        ) : isHeld ? (
          <strong role="status">Held{(state?.newer ?? 0) > 0 && `, ${count(state?.newer ?? 0)} newer`}</strong>
        ) : (
          "Following what is written"
        )}
      </span>
      <span class="muted push">
        {count(state?.shown ?? 0)} arrived{(state?.passed ?? 0) > 0 && `, ${count(state?.passed ?? 0)} passed by`}
      </span>
      <button type="button" class="button quiet small" onClick={() => changeQuery({ follow: undefined })}>
        Stop
      </button>
    </div>
  );
}
