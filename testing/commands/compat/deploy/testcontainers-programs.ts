// Builds a program for each language that starts a container with the published Kafka module of Testcontainers.

import { join } from "node:path";
import { compatDir } from "../runner/cache.ts";
import { fetchFromConda } from "../runner/conda.ts";
import { goProgram } from "../runner/go.ts";
import { fetchArtifacts, javaCommand } from "../runner/kafka.ts";
import { npmProgram } from "../runner/npm.ts";
import { pythonEnvironment } from "../runner/python.ts";

/** The words of each program's command. */
export type TestcontainersPrograms = Readonly<Record<"java" | "go" | "python" | "node", readonly string[]>>;

const folder = "testcontainers";
const forJava = ["org.testcontainers:testcontainers-kafka:2.0.5", "org.slf4j:slf4j-simple:1.7.36"];
/** The Kafka module imports `packaging`, which its package does not declare. */
const forPython = ["testcontainers==4.16.0", "packaging"];
const forNode = { "@testcontainers/kafka": "12.2.0", "kafka-11": "npm:@testcontainers/kafka@11.14.0" };

export async function fetchTestcontainersPrograms(): Promise<TestcontainersPrograms> {
  const sources = join(compatDir, folder);
  const jars = await fetchArtifacts("testcontainers-jars", forJava);
  const python = await pythonEnvironment("testcontainers-python", forPython);
  // The module does not load on Node 20.
  const node = await fetchFromConda("node-26", "nodejs=26");
  return {
    java: [javaCommand(), "-XX:TieredStopAtLevel=1", "-cp", `${jars}/*`, join(sources, "StartKafka.java")],
    go: [(await goProgram(folder)).command],
    python: [join(python, "python"), join(sources, "main.py")],
    node: [join(node, "node"), join(await npmProgram(folder, forNode), "main.mjs")],
  };
}
