// The program of a worker thread that runs a subtask of an SQL job.
import { FileDisk } from "@blumfeld/host/disk";
import { joinThreadGroup, systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { Connectors } from "../connectors/connectors.ts";
import { kafkaConnector } from "../connectors/kafka/kafka-connector.ts";
import { formatFinder } from "../formats/index.ts";
import type { SubtaskMessage } from "../jobs/subtask-messages.ts";
import { serveSubtask } from "../jobs/subtask-thread.ts";
import { valueForms } from "../plan/build/object-forms.ts";
import { planOfProgram, type SubtaskProgram } from "./subtask-program.ts";

const constants = { now: () => systemClock.wallMs(), random: () => systemRandom.uint32() / 2 ** 32 };

serveSubtask({
  link: joinThreadGroup<SubtaskMessage>(),
  open(sent, login) {
    const program = sent as SubtaskProgram;
    const findFormat = formatFinder(login === undefined ? program.registry : login.registry);
    const connectors = new Connectors([kafkaConnector(findFormat, false), kafkaConnector(findFormat, true)]);
    return { plan: planOfProgram(program, constants), connectors };
  },
  forms: valueForms,
  clock: systemClock,
  timers: systemTimers,
  random: systemRandom,
  disk: new FileDisk(),
});
