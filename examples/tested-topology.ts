// The test of a streams topology. It needs no cluster, and time advances only with the records' timestamps. The topology is in page-views/topology.ts.
import assert from "node:assert/strict";
import { TopologyTestDriver } from "@blumfeld/streams/test-driver";
import { pageViewTopics, pageViewTopology } from "./page-views/topology.ts";

const topics = pageViewTopics();
const driver = new TopologyTestDriver(pageViewTopology(topics));
const pages = driver.createInputTopic(topics.pages.name, topics.pages);
const views = driver.createInputTopic(topics.views.name, topics.views);
const counts = driver.createOutputTopic(topics.counts.name, topics.counts);
const see = (page: string, second: number) => views.pipeInput("ada", { page, visitor: "ada" }, second * 1000);

pages.pipeInput("/tea", { title: "Tea", section: "shop" });
see("/tea", 5);
see("/tea", 59);
see("/tea", 69);
assert.equal(counts.size, 0);
console.log("the first minute is open for ten more seconds");

see("/tea", 70);
assert.deepEqual(counts.readKeyValuesToList(), [{ key: "shop", value: { minute: "00:00", views: 2 } }]);
console.log("then it is sent, once");

see("/tea", 30);
see("/nowhere", 71);
assert.equal(counts.size, 0);
const dropped = driver.droppedRecords().map(({ count, reason }) => `${count} ${reason}`);
console.log(`skipped: ${dropped.join(", ")}`);

// prints
// the first minute is open for ten more seconds
// then it is sent, once
// skipped: 1 late
