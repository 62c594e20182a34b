// The test driver, which runs streams programs in tests without a broker.
export type {
  PipedRecord,
  TestInputOptions,
  TestInputTopic,
  TestOutputTopic,
  TestRecord,
  TestTopicOptions,
} from "./test-topics.ts";
export {
  type BatchOptions,
  type RestartOptions,
  TopologyTestDriver,
  type TopologyTestDriverOptions,
} from "./topology-test-driver.ts";
