// The subtopologies of an application that have tasks. If a source reads topics by a pattern, new topics are looked for while the application runs, and the
// subtopologies change with them.

import type { ListedTopic } from "@blumfeld/client";
import type { Clock } from "@blumfeld/core/base";
import { offsetCopiesTopic } from "@blumfeld/core/model";
import { TopologyError } from "../errors.ts";
import { matchesTopic, type SourceDefinition, type TopologyDefinition } from "../topology/definition.ts";
import { changelogTopic, type MatchedTopics, type TaskPart, taskParts } from "./group-topology.ts";

export interface TaskPartsOptions {
  readonly topology: TopologyDefinition;
  readonly applicationId: string;
  /** Settings of the application's own topics. */
  readonly topicSettings?: Readonly<Record<string, string>>;
  readonly listTopics: (options: { readonly signal: AbortSignal }) => Promise<readonly ListedTopic[]>;
  readonly clock: Clock;
  /** Called when the topics that match the patterns of the topology have changed. */
  readonly onChange?: (parts: readonly TaskPart[]) => void;
}

interface PatternSource extends SourceDefinition {
  readonly topics: RegExp;
}

export class TaskParts {
  readonly #options: TaskPartsOptions;
  readonly #sources: readonly PatternSource[];
  /** The application's own repartition and changelog topics. Sources that read topics by a pattern do not get these, even if the names match. */
  readonly #ownTopics: ReadonlySet<string>;
  #list: readonly TaskPart[];
  #matched = "";
  #lookedMs = Number.NEGATIVE_INFINITY;

  constructor(options: TaskPartsOptions) {
    const { applicationId, topicSettings, topology } = options;
    this.#options = options;
    this.#sources = patternSources(topology);
    this.#ownTopics = new Set([
      ...Array.from(topology.repartitionTopics.keys(), (topic) => `${applicationId}-${topic}`),
      ...Array.from(topology.stores.keys(), (store) => changelogTopic(applicationId, store)),
    ]);
    this.#list = taskParts(topology, applicationId, new Map(), topicSettings);
  }

  get list(): readonly TaskPart[] {
    return this.#list;
  }

  /** Returns the subtopology with this number. */
  get(id: string): TaskPart {
    return this.#list.find((part) => part.id === id)!;
  }

  /**
   * Finds out which topics match the patterns, unless that was done less than `ageMsMax` milliseconds ago. Throws a TopologyError if a topic matches the
   * patterns of two sources.
   */
  async update(signal: AbortSignal, ageMsMax = 0): Promise<void> {
    const { applicationId, clock, listTopics, onChange, topicSettings, topology } = this.#options;
    const now = clock.monotonicMs();
    if (this.#sources.length === 0 || now - this.#lookedMs < ageMsMax) return;
    const topics = await listTopics({ signal });
    // If several calls of `update` run at the same time, a later one may get its list of topics first. The list of this call is then out of date, and is
    // ignored.
    if (now < this.#lookedMs) return;
    this.#lookedMs = now;
    const matched = this.#match(topics.flatMap(({ isInternal, name }) => (isInternal ? [] : [name])));
    const text = JSON.stringify([...matched]);
    if (text === this.#matched) return;
    this.#matched = text;
    this.#list = taskParts(topology, applicationId, matched, topicSettings);
    onChange?.(this.#list);
  }

  #match(topics: readonly string[]): MatchedTopics {
    const matched = new Map(this.#sources.map(({ name }) => [name, [] as string[]]));
    for (const topic of topics) {
      // Two applications that read each other's copies of offsets would never come to rest.
      if (this.#ownTopics.has(topic) || topic.endsWith(offsetCopiesTopic(""))) continue;
      const [source, other] = this.#sources.filter((each) => matchesTopic(each.topics, topic));
      if (source === undefined) continue;
      if (other !== undefined)
        throw new TopologyError(
          `the topic ${topic} matches the patterns of two sources, ${source.topics} of ${source.name} and ${other.topics} of ${other.name}: change one of them, so that each topic is read once`,
        );
      matched.get(source.name)!.push(topic);
    }
    return matched;
  }
}

/** The sources that read topics by a pattern. */
export function patternSources({ nodes }: TopologyDefinition): readonly PatternSource[] {
  return [...nodes.values()].filter(
    (node): node is PatternSource => node.kind === "source" && node.topics instanceof RegExp,
  );
}
