// What the overview shows for an empty cluster: three first steps, and the address to which programs connect. A step is ticked off once it is done, whether in
// the console or by another program.

import { useState } from "preact/hooks";
import type { Overview } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { topicList, useList } from "../../lib/lists.ts";
import { hasFollowed } from "../../lib/preferences.ts";
import { session } from "../../lib/session.ts";
import { useStore } from "../../lib/store.ts";
import { Button } from "../../parts/button.tsx";
import { CopyButton } from "../../parts/copy.tsx";
import { Scrolls } from "../../parts/scrolls.tsx";
import { SendRecord } from "../../records/send-record.tsx";
import { CreateTopic } from "../topics/create-topic.tsx";
import { isFolded } from "../topics/topic-filter.ts";
import { samplesFor } from "./program-samples.ts";

function Program({ bootstrap, topic }: { bootstrap: string; topic: string }) {
  const [chosen, setChosen] = useState(0);
  const samples = samplesFor(bootstrap, topic);
  const code = samples[chosen]?.[1] ?? "";
  return (
    <div class="stack tight program">
      <label class="row">
        <span>
          From a program, at <code>{bootstrap}</code>
        </span>
        <select
          class="field span push"
          value={chosen}
          onChange={(event) => setChosen(Number(event.currentTarget.value))}
        >
          {samples.map(([language], index) => (
            <option key={language} value={index}>
              {language}
            </option>
          ))}
        </select>
      </label>
      <div class="sample">
        <Scrolls class="data text" label="Program">
          {code}
        </Scrolls>
        <CopyButton text={code} of="program" />
      </div>
    </div>
  );
}

export function FirstSteps({ steps }: { steps: NonNullable<Overview["firstSteps"]> }) {
  const { value } = useStore(session);
  const isWatched = useStore(hasFollowed) === "yes" || steps.hasReader;
  const topic = useList(topicList).rows?.find((row) => !isFolded(row))?.name;
  const bootstrap = value?.cluster?.bootstrap ?? "localhost:9092";
  const rows = [
    {
      isDone: steps.hasTopic,
      text: "Create a topic",
      act: () => openDialog((close) => <CreateTopic name="first-steps" onClose={close} />),
    },
    {
      isDone: steps.hasRecord,
      text: "Send a record",
      act: topic === undefined ? null : () => openDialog((close) => <SendRecord topic={topic} onClose={close} />),
    },
  ];
  if (steps.hasRecord && isWatched) return null;
  return (
    <section class="card first-steps">
      <header>
        <h2 class="title">Three steps to the first record</h2>
      </header>
      <ol>
        {rows.map(({ isDone, text, act }, index) => (
          <li key={text} class={isDone ? "done" : ""}>
            <span class="step">{isDone ? "✔" : index + 1}</span>
            <span class="grow">
              {text}
              {isDone && <span class="hidden-text"> (done)</span>}
            </span>
            {!isDone && act !== null && (
              <Button look={rows.findIndex((row) => !row.isDone) === index ? "main small" : "small"} onClick={act}>
                {text}…
              </Button>
            )}
          </li>
        ))}
        <li class={isWatched ? "done" : ""}>
          <span class="step">{isWatched ? "✔" : 3}</span>
          <span class="grow">Watch it arrive</span>
          {topic !== undefined && (
            <a class="button small" href={formatAddress(["topics", topic], { follow: true })}>
              Follow {topic}
            </a>
          )}
        </li>
      </ol>
      <Program bootstrap={bootstrap} topic={topic ?? "first-steps"} />
    </section>
  );
}
