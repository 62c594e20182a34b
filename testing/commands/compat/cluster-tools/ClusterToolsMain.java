import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Kafka's command line tools where they need a cluster of several nodes. Nodes 1, 2 and 3 are brokers and controllers, with static voters and at
 * metadata.version 4.1-IV1.
 * <pre>
 *   ClusterToolsMain running BOOTSTRAP PROPERTIES    PROPERTIES: of node 3
 *   ClusterToolsMain stopped DIRECTORY PROPERTIES    node 3 has stopped; its data directory
 * </pre>
 */
final class ClusterToolsMain {
    private static final String TOOLS = "org.apache.kafka.tools.";
    private static final String TOPIC = "cluster-tools";
    private static final String HEAVY = "cluster-tools-heavy";
    private final String place;
    private final String properties;

    private ClusterToolsMain(String place, String properties) {
        this.place = place;
        this.properties = properties;
    }

    public static void main(String[] args) {
        ClusterToolsMain tools = new ClusterToolsMain(args[1], args[2]);
        if (args[0].equals("running")) tools.running();
        else tools.stopped();
        Checks.done();
        // Threads of tools that did not end must not keep the JVM.
        Runtime.getRuntime().halt(0);
    }

    private Tools.Output tool(String name, String... args) throws Exception {
        List<String> all = new ArrayList<>(List.of("--bootstrap-server", place));
        all.addAll(List.of(args));
        return Tools.run(TOOLS + name, all.toArray(String[]::new));
    }

    private void running() {
        Checks.check("kafka-reassign-partitions moves replicas, throttled, and lifts the throttle", this::reassign);
        Checks.check("kafka-reassign-partitions gives a move up", this::cancel);
        Checks.check("kafka-leader-election elects preferred leaders", this::election);
        Checks.check("kafka-features raises and lowers metadata.version", this::metadataVersion);
        Checks.check("kafka-features raises kraft.version", this::kraftVersion);
        Checks.check("kafka-metadata-quorum describes", this::quorum);
        Checks.check("kafka-metadata-quorum removes and adds a controller", this::voters);
    }

    private void stopped() {
        Checks.check("kafka-storage info", this::storageInfo);
        Checks.check("kafka-storage format leaves a formatted directory alone", () -> Tools.run("kafka.tools.StorageTool", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", properties).failed("already formatted"));
        Checks.check("kafka-dump-log of a snapshot", () -> Tools.run(TOOLS + "DumpLogSegments", "--cluster-metadata-decoder", "--files", snapshot()).ok().has("SnapshotHeader").has("\"name\":\"" + TOPIC + "\"").has("SnapshotFooter").hasNot("Could not decode"));
        Checks.check("kafka-metadata-shell on a snapshot", this::shell);
    }

    private Tools.Output reassignWith(String json, String... args) throws Exception {
        Path file = Files.createTempFile("compat-reassign", ".json");
        try {
            Files.writeString(file, json);
            List<String> all = new ArrayList<>(List.of("--reassignment-json-file", file.toString()));
            all.addAll(List.of(args));
            return tool("reassign.ReassignPartitionsCommand", all.toArray(String[]::new));
        } finally {
            Files.delete(file);
        }
    }

    private static String assignment(String topic, String... replicas) {
        List<String> partitions = new ArrayList<>();
        for (int at = 0; at < replicas.length; at++) partitions.add("{\"topic\":\"" + topic + "\",\"partition\":" + at + ",\"replicas\":[" + replicas[at] + "]}");
        return "{\"version\":1,\"partitions\":[" + String.join(",", partitions) + "]}";
    }

    private void fill(String topic, int records) throws Exception {
        Tools.run(TOOLS + "ProducerPerformance", "--bootstrap-server", place, "--topic", topic, "--num-records", "" + records, "--record-size", "1000", "--throughput", "-1").ok();
    }

    private void reassign() throws Exception {
        tool("TopicCommand", "--create", "--topic", TOPIC, "--replica-assignment", "1:2,2:1").ok();
        fill(TOPIC, 2000);
        String wanted = assignment(TOPIC, "3,1", "1,3");
        reassignWith(wanted, "--execute", "--throttle", "5000000").ok().has("Successfully started partition reassignments for " + TOPIC + "-0," + TOPIC + "-1");
        Checks.until("the moves are complete", 30_000, () -> tool("reassign.ReassignPartitionsCommand", "--list").ok().out().contains("No partition reassignments found"));
        reassignWith(wanted, "--verify").ok().has("Reassignment of partition " + TOPIC + "-0 is completed").has("Clearing broker-level throttles").has("Clearing topic-level throttles");
        Tools.Output topic = tool("TopicCommand", "--describe", "--topic", TOPIC).ok();
        Checks.that(Pattern.compile("Partition: 0\\s+Leader: \\d\\s+Replicas: 3,1").matcher(topic.out()).find(), topic.out());
        topic.hasNot("throttled");
    }

    private void cancel() throws Exception {
        tool("TopicCommand", "--create", "--topic", HEAVY, "--replica-assignment", "1").ok();
        fill(HEAVY, 5000);
        String wanted = assignment(HEAVY, "2");
        reassignWith(wanted, "--execute", "--throttle", "1000").ok();
        tool("reassign.ReassignPartitionsCommand", "--list").ok().has(HEAVY + "-0: replicas: ");
        reassignWith(wanted, "--verify", "--preserve-throttles").has("Reassignment of partition " + HEAVY + "-0 is still in progress");
        reassignWith(wanted, "--cancel").ok().has("uccessfully cancelled");
        Checks.until("nothing moves", 10_000, () -> tool("reassign.ReassignPartitionsCommand", "--list").ok().out().contains("No partition reassignments found"));
        Checks.that(Pattern.compile("Leader: 1\\s+Replicas: 1\\s").matcher(tool("TopicCommand", "--describe", "--topic", HEAVY).ok().out()).find(), "the replica stays on broker 1");
    }

    /** After the reassignment broker 3 is to lead partition 0. */
    private void election() throws Exception {
        Tools.Output out = tool("LeaderElectionCommand", "--election-type", "preferred", "--all-topic-partitions").ok();
        Checks.that(out.out().isBlank() || out.out().contains("Successfully completed leader election (PREFERRED)"), out.out());
        Checks.until("broker 3 leads", 10_000, () -> Pattern.compile("Partition: 0\\s+Leader: 3").matcher(tool("TopicCommand", "--describe", "--topic", TOPIC).ok().out()).find());
        tool("LeaderElectionCommand", "--election-type", "preferred", "--topic", TOPIC, "--partition", "0").ok().has("Valid replica already elected for partitions " + TOPIC + "-0");
        tool("LeaderElectionCommand", "--election-type", "unclean", "--topic", "no-such-topic", "--partition", "0").failed("no-such-topic");
    }

    private Tools.Output features(String... args) throws Exception {
        return tool("FeatureCommand", args);
    }

    private void metadataVersion() throws Exception {
        Checks.that(Pattern.compile("metadata.version\\s.*FinalizedVersionLevel: 4.1-IV1").matcher(features("describe").ok().out()).find(), "the cluster begins at 4.1-IV1");
        features("upgrade", "--feature", "metadata.version=28").ok().has("metadata.version was upgraded to 28.");
        features("upgrade", "--feature", "metadata.version=27").failed("Could not upgrade metadata.version to 27.");
        features("downgrade", "--feature", "metadata.version=27").ok().has("metadata.version was downgraded to 27.");
        features("upgrade", "--feature", "metadata.version=30", "--feature", "share.version=9").failed("Could not upgrade");
        features("upgrade", "--release-version", "4.3-IV0").ok().has("metadata.version was upgraded to 30.");
        features("downgrade", "--feature", "metadata.version=29").failed("Could not downgrade metadata.version to 29.");
        features("downgrade", "--unsafe", "--feature", "metadata.version=29").failed("Could not downgrade metadata.version to 29.");
        features("disable", "--feature", "streams.version").ok().has("streams.version was disabled.");
    }

    private void kraftVersion() throws Exception {
        features("upgrade", "--dry-run", "--feature", "kraft.version=1").ok().has("kraft.version can be upgraded to 1.");
        features("upgrade", "--feature", "kraft.version=1").ok().has("kraft.version was upgraded to 1.");
        Checks.until("kraft.version 1", 5000, () -> Pattern.compile("kraft.version\\s.*FinalizedVersionLevel: 1").matcher(features("describe").ok().out()).find());
        features("downgrade", "--feature", "kraft.version=0").failed("Could not downgrade kraft.version to 0.");
    }

    private void quorum() throws Exception {
        Tools.Output replication = tool("MetadataQuorumCommand", "describe", "--replication").ok();
        Checks.same(1L, replication.out().lines().filter(line -> line.contains("Leader")).count(), "leaders in " + replication.out());
        Checks.same(2L, replication.out().lines().filter(line -> line.contains("Follower")).count(), "followers in " + replication.out());
        tool("MetadataQuorumCommand", "describe", "--status").ok().has("CurrentVoters:").has("\"id\": 3, \"directoryId\": \"");
    }

    private String directoryId() throws Exception {
        Matcher voter = Pattern.compile("\"id\": 3, \"directoryId\": \"([^\"]+)\"").matcher(tool("MetadataQuorumCommand", "describe", "--status").ok().out().replaceAll("(?s)CurrentObservers.*", ""));
        return voter.find() ? voter.group(1) : null;
    }

    private void voters() throws Exception {
        String directoryId = directoryId();
        tool("MetadataQuorumCommand", "remove-controller", "--controller-id", "3", "--controller-directory-id", directoryId).ok().has("KRaft controller 3 with directory id " + directoryId);
        Checks.until("two voters", 10_000, () -> directoryId() == null);
        tool("MetadataQuorumCommand", "remove-controller", "--controller-id", "3", "--controller-directory-id", directoryId).failed("VoterNotFoundException");
        tool("MetadataQuorumCommand", "--command-config", properties, "add-controller").ok().has("Added controller 3");
        Checks.until("three voters", 10_000, () -> directoryId.equals(directoryId()));
        tool("MetadataQuorumCommand", "--command-config", properties, "add-controller").failed("DuplicateVoterException");
    }

    private void storageInfo() throws Exception {
        Tools.run("kafka.tools.StorageTool", "info", "-c", properties).ok().has("Found log directory:").has(place).has("node.id=3").hasNot("problem");
    }

    private String snapshot() throws Exception {
        try (Stream<Path> files = Files.list(Path.of(place, "__cluster_metadata-0"))) {
            return files.map(Path::toString).filter(file -> file.endsWith(".checkpoint")).sorted().reduce((one, other) -> other).orElseThrow();
        }
    }

    /**
     * The snapshot without its footer. The shell learns where a file ends from the last batch, and waits for ever where it has replayed all records
     * before it read a footer behind them, which is a matter of its threads (KAFKA-15371).
     */
    private Path withoutFooter() throws Exception {
        byte[] bytes = Files.readAllBytes(Path.of(snapshot()));
        ByteBuffer batches = ByteBuffer.wrap(bytes);
        int last = 0;
        // A batch begins with its first offset and the length of what follows.
        for (int at = 0; at < bytes.length; at += 12 + batches.getInt(at + 8)) last = at;
        Path copy = Files.createTempFile("compat-snapshot", ".checkpoint");
        return Files.write(copy, Arrays.copyOf(bytes, last));
    }

    /** The shell waits until its loader has read the file, but not until it has been given the image. So it may still list the empty one. */
    private static Tools.Output list(Path snapshot, String folder) throws Exception {
        for (int attempt = 1; ; attempt++) {
            Tools.Output output = Tools.run("org.apache.kafka.shell.MetadataShell", "--snapshot", snapshot.toString(), "ls", folder);
            if (attempt == 5 || !output.out().isBlank()) return output;
        }
    }

    private void shell() throws Exception {
        Path file = withoutFooter();
        try {
            list(file, "/image/topics/byName").ok().has(TOPIC);
            list(file, "/image/cluster/brokers").ok().has("1").has("3");
        } finally {
            Files.delete(file);
        }
    }
}
