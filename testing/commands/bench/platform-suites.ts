// The table of the measures of the services and libraries around the broker, with their sizes.

import { worksByPeer } from "../distance/all-works.ts";
import { consumerMemoryFigures, measureConsumerMemory } from "./age/consumer-memory.ts";
import { demoFigures, measureDemo } from "./age/demo-age.ts";
import { historySuite } from "./age/start-history.ts";
import { bucketSuite } from "./bucket/bucket-suite.ts";
import { clientCpuSuite } from "./clients/cpu-suite.ts";
import { connectMeasureNames, connectRows } from "./connect/connect-measures.ts";
import { consoleFigures, measureConsole } from "./console/console-measures.ts";
import { fixturesSuite } from "./fixtures/fixtures-suite.ts";
import { ksqlNames, ksqlRows } from "./ksql/ksql-measures.ts";
import { lakeSuite } from "./lake/lake-suite.ts";
import type { Row } from "./measure.ts";
import { measureMqtt, mqttFigures } from "./mqtt/mqtt-measures.ts";
import type { Options } from "./options.ts";
import { pipelineSuite } from "./pipeline/pipeline-suite.ts";
import { queueSuite } from "./queue/queue-suite.ts";
import { measureQuiet, quietFigures } from "./quiet-measure.ts";
import { measureRegistry, registryFigures } from "./registry/registry-measures.ts";
import { measureService, serviceFigures } from "./registry/service-measures.ts";
import { measureValidation, validationFigures } from "./registry/validation-measure.ts";
import { measureRepartition, repartitionFigures } from "./repartition-measure.ts";
import { measureRest, restFigures } from "./rest/rest-measures.ts";
import { measureRights, rightsFigures } from "./rights-measures.ts";
import { ownRows } from "./rounds.ts";
import { sizesSuite } from "./sizes/sizes-suite.ts";
import { measureSqlCheckpoint, sqlCheckpointFigures } from "./sql/checkpoint-measure.ts";
import { liveTableFigures, measureLiveTable } from "./sql/live-table-measure.ts";
import { sqlNames, sqlRows } from "./sql/sql-measures.ts";
import { measureSqlState, sqlStateFigures } from "./sql/state-measure.ts";
import { standbySuite } from "./standby/standby-suite.ts";
import { measureState, stateFigures } from "./state-measures.ts";
import { streamsNames, streamsRows } from "./streams/streams-measures.ts";
import { ownSuite, type Suite } from "./suite.ts";

/** A suite whose measures are called `family-member`. The family's name alone chooses the members in `whole`. */
function familySuite<Member extends string>(
  { family, peer }: { family: string; peer: string },
  members: readonly Member[],
  rows: (names: Member[]) => Promise<Row[]> | AsyncIterable<Row[]>,
  whole = members,
): Suite {
  const nameOf = (member: Member): string => `${family}-${member}`;
  return {
    names: members.map(nameOf),
    sets: { [family]: whole.map(nameOf) },
    peers: [peer],
    async *run(chosen) {
      const result = rows(members.filter((member) => chosen.includes(nameOf(member))));
      yield* result instanceof Promise ? [await result] : result;
    },
  };
}

function registrySuite({ command, isQuick, rounds }: Options): Suite {
  return {
    names: ["registry", "validation"],
    async *run(chosen) {
      if (chosen.includes("registry")) {
        yield ownRows("registry", registryFigures, rounds, () => measureRegistry(isQuick ? 100 : 1000));
        yield ownRows("registry", serviceFigures(isQuick), rounds, () => measureService(isQuick, command));
      }
      yield ownRows("validation", validationFigures, rounds, () => measureValidation(isQuick ? 2 : 20, command));
    },
  };
}

export function platformSuites(options: Options): Suite[] {
  const { against, command, eventCount, isQuick, parallelism, rounds } = options;
  const beside = { isAgainstJava: against === "java", rounds, isQuick, command };
  return [
    registrySuite(options),
    clientCpuSuite(options),
    lakeSuite(options),
    bucketSuite(options),
    standbySuite(options),
    queueSuite(options),
    sizesSuite(options),
    pipelineSuite(options),
    ...Object.values(worksByPeer).flatMap(({ timed }) =>
      timed.map(({ figures, measure, name }) => ({
        ...ownSuite(`distance-${name}`, figures, rounds, measure),
        sets: { distance: [`distance-${name}`] },
      })),
    ),
    historySuite(rounds),
    fixturesSuite(rounds),
    ownSuite("consumer-memory", consumerMemoryFigures, rounds, measureConsumerMemory),
    ownSuite("demo", demoFigures, rounds, measureDemo),
    ownSuite("repartition", repartitionFigures, rounds, () => measureRepartition(isQuick ? 100_000 : 2_000_000)),
    ownSuite("live-table", liveTableFigures, rounds, measureLiveTable),
    ownSuite("quiet", quietFigures, rounds, measureQuiet),
    ownSuite("mqtt", mqttFigures, rounds, () => measureMqtt(isQuick)),
    ownSuite("rest", restFigures, rounds, () => measureRest(isQuick ? 50_000 : 500_000)),
    ownSuite("rights", rightsFigures, rounds, () => measureRights(isQuick ? 2 : 10)),
    ownSuite("console", consoleFigures, rounds, () => measureConsole(isQuick ? 1000 : 10_000, isQuick ? 5 : 60)),
    ownSuite("state", stateFigures, rounds, () => measureState(isQuick ? 1_000_000 : 10_000_000)),
    ownSuite("state-large", stateFigures, rounds, () => measureState(isQuick ? 2_000_000 : 100_000_000, true)),
    familySuite(
      { family: "sql", peer: "flink" },
      sqlNames,
      (names) => sqlRows({ eventCount, isAgainstFlink: against === "flink", isQuick, names, parallelism, rounds }),
      isQuick ? sqlNames.slice(0, 2) : sqlNames,
    ),
    ...[
      ownSuite("sql-state", sqlStateFigures, rounds, () => measureSqlState(isQuick ? 500_000 : 10_000_000)),
      ownSuite("sql-checkpoint", sqlCheckpointFigures, rounds, () =>
        measureSqlCheckpoint(isQuick ? 500_000 : 1_000_000),
      ),
    ].map((suite) => ({ ...suite, peers: ["flink"] })),
    familySuite({ family: "streams", peer: "java" }, streamsNames, (names) => streamsRows({ ...beside, names })),
    familySuite({ family: "ksql", peer: "java" }, ksqlNames, (names) => ksqlRows({ ...beside, names })),
    ...connectMeasureNames.map((name) => ({
      names: [name],
      peers: [name === "connect" ? "java" : "debezium"],
      async *run() {
        yield connectRows({ ...beside, name, isAgainstJava: against !== undefined });
      },
    })),
  ];
}
