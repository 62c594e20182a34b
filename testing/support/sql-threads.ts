// Runs the subtasks of jobs in the calling thread, by any clock. Each message is copied and takes a random time, as between real threads.
import type { Clock, Disk, Random, Timers } from "@blumfeld/core/base";
import type { Connector } from "@blumfeld/sql/connectors/connector.ts";
import { Connectors } from "@blumfeld/sql/connectors/connectors.ts";
import type { SubtaskLink, SubtaskMessage, SubtaskThreads } from "@blumfeld/sql/jobs/subtask-messages.ts";
import { serveSubtask } from "@blumfeld/sql/jobs/subtask-thread.ts";
import { valueForms } from "@blumfeld/sql/plan/build/object-forms.ts";
import { planOfProgram, type SubtaskProgram } from "@blumfeld/sql/session/subtask-program.ts";

export interface SimulatedThreadsOptions {
  readonly countMax: number;
  readonly connector: Connector;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Missing: the subtasks keep all records in memory. */
  readonly disk?: Disk;
}

const delayMsMax = 4;

export function simulatedThreads(options: SimulatedThreadsOptions): SubtaskThreads {
  const { clock, connector, countMax, disk, random, timers } = options;
  const open = (program: unknown) => ({
    plan: planOfProgram(program as SubtaskProgram, { now: () => clock.wallMs(), random: () => 0.5 }),
    connectors: new Connectors([connector]),
  });
  return {
    countMax,
    start(count) {
      const listeners = new Map<number, Parameters<SubtaskLink["onMessage"]>[0]>();
      let hasEnded = false;
      const linkOf = (from: number): SubtaskLink => {
        const queues = Array.from({ length: count }, (): SubtaskMessage[] => []);
        return {
          send(to, message) {
            queues[to]!.push(structuredClone(message));
            // Each timer delivers the oldest message, so that the messages keep their order.
            const deliver = (): void => void (hasEnded || listeners.get(to)!(from, queues[to]!.shift()!));
            timers.after(random.uint32() % (delayMsMax + 1), deliver);
          },
          onMessage: (listener) => void listeners.set(from, listener),
        };
      };
      for (let index = 1; index < count; index++)
        serveSubtask({ link: linkOf(index), open, forms: valueForms, clock, timers, random, disk });
      return {
        ...linkOf(0),
        async end() {
          hasEnded = true;
        },
      };
    },
  };
}
