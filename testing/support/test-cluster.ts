// The test kit's cluster for tests of the platform. Its packages lie below the apps, and get their brokers from testing/.
export { startCluster, type TestCluster } from "@blumfeld/testkit";
