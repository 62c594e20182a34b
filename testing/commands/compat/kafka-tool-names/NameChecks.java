import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Each tool by its two makes. `ME` in an argument is another name for each, so that both can make and change things; what they print is compared with it put back. */
final class NameChecks {
    private static final String TOOLS = "org.apache.kafka.tools.";
    private final Fixture fixture;

    NameChecks(Fixture fixture) {
        this.fixture = fixture;
    }

    void run() throws Exception {
        String topic = "names-ME";
        same("topics, create", "kafka-topics", TOOLS + "TopicCommand", "--create", "--topic", topic, "--partitions", "3", "--config", "retention.ms=7200000");
        same("topics, create with a period", "kafka-topics", TOOLS + "TopicCommand", "--create", "--topic", "names.ME");
        same("topics, list", "kafka-topics", TOOLS + "TopicCommand", "--list", "--topic", topic);
        same("topics, alter", "kafka-topics", TOOLS + "TopicCommand", "--alter", "--topic", topic, "--partitions", "4");
        same("topics, describe", "kafka-topics", TOOLS + "TopicCommand", "--describe", "--topic", topic);
        same("topics, describe what is under-replicated", "kafka-topics", TOOLS + "TopicCommand", "--describe", "--under-replicated-partitions");
        same("topics, describe what has settings", "kafka-topics", TOOLS + "TopicCommand", "--describe", "--topic", topic, "--topics-with-overrides");
        same("configs, alter a topic", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--entity-type", "topics", "--entity-name", topic, "--alter", "--add-config", "cleanup.policy=[compact,delete],segment.ms=100000");
        same("configs, take back", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--topic", topic, "--alter", "--delete-config", "cleanup.policy");
        same("configs, describe a topic", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--topic", topic, "--describe");
        same("configs, describe all of a topic", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--topic", topic, "--describe", "--all");
        same("configs, describe brokers", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--entity-type", "brokers", "--describe");
        same("configs, quotas of a user", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--entity-type", "users", "--entity-name", "ME", "--alter", "--add-config", "producer_byte_rate=20000000,consumer_byte_rate=1048576");
        same("configs, quotas of a user's client", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--entity-type", "users", "--entity-name", "ME", "--entity-type", "clients", "--entity-default", "--alter", "--add-config", "request_percentage=50.5");
        same("configs, a password", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--user", "ME", "--alter", "--add-config", "SCRAM-SHA-256=[iterations=4096,password=secret]");
        same("configs, describe a user", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--user", "ME", "--describe");
        same("configs, describe a user's client", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--user", "ME", "--client-defaults", "--describe");
        records(topic);
        groups(topic);
        shareMember(topic);
        applications(topic);
        partitions(topic);
        cluster();
        same("topics, delete", "kafka-topics", TOOLS + "TopicCommand", "--delete", "--topic", topic);
    }

    private void records(String topic) {
        String input = "h1:a,h2:b\tkey one\tvalue one\nh1:c\tkey two\tvalue two\nNULL\tkey three\tNULL\n";
        sameWith(input, "console producer", "kafka-console-producer", TOOLS + "ConsoleProducer", "--topic", topic, "--reader-property", "parse.key=true", "--reader-property", "parse.headers=true", "--reader-property", "null.marker=NULL");
        same("console consumer", "kafka-console-consumer", TOOLS + "consumer.ConsoleConsumer", "--topic", topic, "--partition", "1", "--offset", "earliest", "--timeout-ms", "3000",
            "--formatter-property", "print.key=true", "--formatter-property", "print.headers=true", "--formatter-property", "print.offset=true", "--formatter-property", "print.partition=true", "--formatter-property", "print.timestamp=true");
        same("console consumer of a group", "kafka-console-consumer", TOOLS + "consumer.ConsoleConsumer", "--topic", topic, "--group", "names-group-ME", "--from-beginning", "--max-messages", "3", "--timeout-ms", "20000", "--command-property", "group.protocol=classic", "--formatter-property", "print.value=false");
        consumers(topic);
    }

    /** What classes, properties and settings make of the same records. */
    private void consumers(String topic) {
        String consumer = TOOLS + "consumer.ConsoleConsumer", serialization = "org.apache.kafka.common.serialization.", formatters = TOOLS + "consumer.";
        String[] all = {"--topic", topic, "--from-beginning", "--max-messages", "3", "--timeout-ms", "20000"};
        consume("bytes as Java prints them", consumer, all, "--value-deserializer", serialization + "BytesDeserializer", "--key-deserializer", serialization + "StringDeserializer", "--formatter-property", "print.key=true", "--formatter-property", "print.epoch=true");
        consume("with numbers that are none", consumer, all, "--key-deserializer", serialization + "LongDeserializer", "--formatter-property", "print.key=true");
        consume("without messages that are none", consumer, all, "--skip-message-on-error", "--key-deserializer", serialization + "LongDeserializer", "--formatter-property", "print.key=true");
        consume("that prints nothing", consumer, all, "--formatter", formatters + "NoOpMessageFormatter", "--enable-systest-events");
        consume("with a class of others", consumer, all, "--formatter", "com.example.Formatter");
        consume("by a pattern", consumer, new String[] {"--include", "names-ME|none", "--from-beginning", "--max-messages", "3"});
        String group = "group.id=names-property-ME";
        consume("of a group among the properties", consumer, all, "--command-property", group, "--command-property", "group.protocol=classic");
        consume("of the same group, which has read all", consumer, new String[] {"--topic", topic, "--from-beginning", "--timeout-ms", "4000"}, "--command-property", group, "--command-property", "group.protocol=classic");
        consume("of two groups", consumer, all, "--group", "other", "--command-property", group);
        consume("of a group and a partition", consumer, new String[] {"--topic", topic, "--partition", "0"}, "--command-property", group);
        consume("from both ends", consumer, all, "--command-property", "auto.offset.reset=latest");
        same("configs, the broker's time", "kafka-configs", "org.apache.kafka.tools.ConfigCommand", "--topic", topic, "--alter", "--add-config", "message.timestamp.type=LogAppendTime");
        sameWith("late\tlate\n", "console producer, once more", "kafka-console-producer", TOOLS + "ConsoleProducer", "--topic", topic, "--reader-property", "parse.key=true", "--command-property", "compression.type=zstd");
        Checks.check("console consumer of both kinds of times", () -> {
            String[] args = {"--topic", topic, "--from-beginning", "--max-messages", "4", "--formatter-property", "print.timestamp=true"};
            Both both = both("", "kafka-console-consumer", consumer, args);
            Checks.same(sorted(timeless(both.theirs.out())), sorted(timeless(both.ours.out())), "standard output");
        });
    }

    private static String timeless(String text) {
        return text.replaceAll("Time:\\d+", "Time:NOW");
    }

    /** Partitions are read in no order. */
    private void consume(String what, String mainClass, String[] args, String... more) {
        Checks.check("console consumer " + what, () -> {
            String[] all = Stream.concat(Stream.of(args), Stream.of(more)).toArray(String[]::new);
            Both both = both("", "kafka-console-consumer", mainClass, all).withSameCode();
            if (both.theirs.code() == 0) Checks.same(sorted(both.theirs.out()), sorted(both.ours.out()), "standard output");
        });
    }

    private void groups(String topic) {
        String command = TOOLS + "consumer.group.ConsumerGroupCommand";
        String group = "names-group-ME";
        same("consumer groups, describe", "kafka-consumer-groups", command, "--describe", "--group", group);
        same("consumer groups, describe, verbose", "kafka-consumer-groups", command, "--describe", "--group", group, "--verbose");
        same("consumer groups, members", "kafka-consumer-groups", command, "--describe", "--group", group, "--members");
        same("consumer groups, state", "kafka-consumer-groups", command, "--describe", "--group", group, "--state");
        same("consumer groups, what a reset would do", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--topic", topic, "--to-earliest", "--dry-run");
        same("consumer groups, reset", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--topic", topic + ":0,1", "--shift-by", "-1", "--execute");
        same("consumer groups, export", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--all-topics", "--to-current", "--export", "--dry-run");
        String other = "names-other-ME", file = group + "," + topic + ",0,0\n" + other + "," + topic + ",1,99\n";
        same("consumer groups, another", "kafka-consumer-groups", command, "--reset-offsets", "--group", other, "--topic", topic, "--to-earliest", "--execute");
        same("consumer groups, a file for both", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--group", other, "--from-file", "CSV:" + file, "--execute");
        same("consumer groups, export of both", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--group", other, "--all-topics", "--to-current", "--export", "--dry-run");
        same("consumer groups, a file for one of them", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--group", other, "--from-file", "CSV:" + other + "," + topic + ",0,1\n", "--dry-run");
        same("consumer groups, two places", "kafka-consumer-groups", command, "--reset-offsets", "--group", group, "--topic", topic, "--to-earliest", "--to-latest", "--dry-run");
        same("consumer groups, a shift from nowhere", "kafka-consumer-groups", command, "--reset-offsets", "--group", "names-new-ME", "--topic", topic, "--shift-by", "1", "--dry-run");
        same("consumer groups, a valid pattern", "kafka-consumer-groups", command, "--validate-regex", "a.*b");
        same("consumer groups, delete offsets", "kafka-consumer-groups", command, "--delete-offsets", "--group", group, "--topic", topic + ":0");
        same("consumer groups, delete", "kafka-consumer-groups", command, "--delete", "--group", group);
    }

    private void shareMember(String topic) {
        Checks.check("verifiable share consumer", () -> {
            String[] args = {"--topic", topic, "--group-id", "names-share-ME", "--offset-reset-strategy", "earliest", "--acknowledgement-mode", "sync", "--max-messages", "3", "--verbose"};
            Both both = both("", "kafka-verifiable-share-consumer", TOOLS + "VerifiableShareConsumer", args);
            Checks.same(events(both.theirs.out()), events(both.ours.out()), "events");
        });
    }

    private void applications(String topic) {
        String tool = "kafka-streams-application-reset", command = TOOLS + "StreamsResetter", id = "names-reset-ME";
        for (String name : List.of("store-changelog", "words-repartition", "output")) same("topics, create " + name, "kafka-topics", TOOLS + "TopicCommand", "--create", "--topic", id + "-" + name);
        same("application reset, shown", tool, command, "--application-id", id, "--input-topics", topic + ",names-none", "--intermediate-topics", "names.ME", "--dry-run");
        same("application reset, to an offset", tool, command, "--application-id", id, "--input-topics", topic, "--to-offset", "1", "--internal-topics", id + "-store-changelog");
        same("application reset, back", tool, command, "--application-id", id, "--input-topics", topic, "--shift-by", "-1");
        same("application reset, to a time", tool, command, "--application-id", id, "--input-topics", topic, "--to-datetime", "2100-01-01T00:00:00.000");
        same("application reset, what is left", "kafka-topics", TOOLS + "TopicCommand", "--list", "--topic", id + ".*");
        same("application reset, its offsets", "kafka-consumer-groups", TOOLS + "consumer.group.ConsumerGroupCommand", "--describe", "--group", id);
    }

    private void partitions(String topic) throws Exception {
        same("get-offsets", "kafka-get-offsets", TOOLS + "GetOffsetShell", "--topic", topic);
        same("get-offsets of some", "kafka-get-offsets", TOOLS + "GetOffsetShell", "--topic-partitions", topic + ":0-2," + topic + ":3", "--time", "earliest");
        for (String time : List.of("max-timestamp", "latest-tiered", "-6", "32503680000000")) same("get-offsets at " + time, "kafka-get-offsets", TOOLS + "GetOffsetShell", "--topic", topic, "--time", time);
        same("delete-records", "kafka-delete-records", TOOLS + "DeleteRecordsCommand", "--offset-json-file", "{\"partitions\":[{\"topic\":\"" + topic + "\",\"partition\":1,\"offset\":-1}],\"version\":1}");
        same("leader-election that is not needed", "kafka-leader-election", TOOLS + "LeaderElectionCommand", "--election-type", "preferred", "--topic", topic, "--partition", "0");
        String plan = "{\"version\":1,\"partitions\":[{\"topic\":\"" + topic + "\",\"partition\":0,\"replicas\":[1]}]}";
        same("reassign-partitions, verify", "kafka-reassign-partitions", TOOLS + "reassign.ReassignPartitionsCommand", "--verify", "--reassignment-json-file", plan);
        same("reassign-partitions, list", "kafka-reassign-partitions", TOOLS + "reassign.ReassignPartitionsCommand", "--list");
        Checks.check("log-dirs", () -> {
            String[] args = {"--describe", "--topic-list", topic};
            Both both = both("", "kafka-log-dirs", TOOLS + "LogDirsCommand", args);
            Checks.same(directories(both.theirs.out()), directories(both.ours.out()), "the directories and their replicas");
        });
    }

    private void cluster() {
        same("features", "kafka-features", TOOLS + "FeatureCommand", "describe");
        same("features of a node", "kafka-features", TOOLS + "FeatureCommand", "describe", "--node-id", "1");
        same("features of a release", "kafka-features", TOOLS + "FeatureCommand", "version-mapping", "--release-version", "4.0-IV3");
        same("features, what they need", "kafka-features", TOOLS + "FeatureCommand", "feature-dependencies", "--feature", "eligible.leader.replicas.version=1", "--feature", "metadata.version=30");
        same("features, upgrade to a release", "kafka-features", TOOLS + "FeatureCommand", "upgrade", "--release-version", "4.4", "--dry-run");
        same("metadata-quorum, status", "kafka-metadata-quorum", TOOLS + "MetadataQuorumCommand", "describe", "--status");
        same("metadata-quorum, replication", "kafka-metadata-quorum", TOOLS + "MetadataQuorumCommand", "describe", "--replication");
        same("broker-api-versions", "kafka-broker-api-versions", TOOLS + "BrokerApiVersionsCommand");
        same("cluster, id", "kafka-cluster", TOOLS + "ClusterTool", "cluster-id");
        same("cluster, endpoints", "kafka-cluster", TOOLS + "ClusterTool", "list-endpoints");
        same("transactions", "kafka-transactions", TOOLS + "TransactionsCommand", "list");
        same("client-metrics, alter", "kafka-client-metrics", TOOLS + "ClientMetricsCommand", "--alter", "--name", "names-ME", "--metrics", "org.apache.", "--interval", "10000");
        same("client-metrics, describe", "kafka-client-metrics", TOOLS + "ClientMetricsCommand", "--describe", "--name", "names-ME");
        same("client-metrics, delete", "kafka-client-metrics", TOOLS + "ClientMetricsCommand", "--delete", "--name", "names-ME");
    }

    void same(String what, String name, String mainClass, String... args) {
        sameWith("", what, name, mainClass, args);
    }

    private void sameWith(String input, String what, String name, String mainClass, String... args) {
        Checks.check(what, () -> {
            Both both = both(input, name, mainClass, args).withSameCode();
            // Of partitions that are reset, and of those of a streams group, Kafka's tool has no order.
            boolean isReset = List.of(args).contains("--reset-offsets") || name.startsWith("kafka-streams-");
            Checks.same(isReset ? sorted(both.theirs.out()) : plain(both.theirs.out()), isReset ? sorted(both.ours.out()) : plain(both.ours.out()), "standard output");
        });
    }

    /** What the two tools did. */
    private record Both(Tools.Output theirs, Tools.Output ours) {
        Both withSameCode() {
            Checks.same(theirs.code(), ours.code(), "exit code of " + ours.err());
            return this;
        }
    }

    /** Runs both at the same time, which saves minutes: neither touches what belongs to the other. */
    private Both both(String input, String name, String mainClass, String... args) throws Exception {
        FutureTask<Tools.Output> ours = new FutureTask<>(() -> ours(input, name, args));
        new Thread(ours, name).start();
        return new Both(theirs(input, mainClass, args), ours.get());
    }

    private Tools.Output theirs(String input, String mainClass, String... args) throws Exception {
        String me = "theirs" + fixture.tag;
        Tools.Output output = Tools.runWith(input, mainClass, arguments(me, args));
        return new Tools.Output(output.code(), output.out().replace(me, "ME"), output.err());
    }

    private Tools.Output ours(String input, String name, String... args) throws Exception {
        // As long as the other name: columns are as wide as what stands in them.
        String me = "ourown" + fixture.tag;
        Tools.Output output = blum(input, name, arguments(me, args));
        return new Tools.Output(output.code(), output.out().replace(me, "ME"), output.err());
    }

    /** The command of this name in a process of its own. */
    static Tools.Output blum(String input, String name, String... args) throws Exception {
        List<String> command = new ArrayList<>(List.of("node", System.getenv("BLUM"), name));
        command.addAll(List.of(args));
        Path out = Files.createTempFile("names", ".out"), err = Files.createTempFile("names", ".err"), in = Files.createTempFile("names", ".in");
        try {
            Files.writeString(in, input);
            Process process = new ProcessBuilder(command).redirectInput(in.toFile()).redirectOutput(out.toFile()).redirectError(err.toFile()).start();
            if (!process.waitFor(45, TimeUnit.SECONDS)) process.destroyForcibly().waitFor();
            return new Tools.Output(process.exitValue(), Files.readString(out), Files.readString(err));
        } finally {
            for (Path file : List.of(out, err, in)) Files.delete(file);
        }
    }

    /** JSON where a file is wanted becomes one, and so does what follows CSV:; the broker's address comes where the tool takes it. */
    private String[] arguments(String me, String... args) throws Exception {
        List<String> all = new ArrayList<>();
        for (String arg : args) {
            String named = arg.replace("ME", me);
            if (named.startsWith("CSV:")) all.add(Files.writeString(Files.createTempFile("names", ".csv"), named.substring(4), StandardCharsets.UTF_8).toString());
            else if (!named.startsWith("{")) all.add(named);
            else all.add(Files.writeString(Files.createTempFile("names", ".json"), named, StandardCharsets.UTF_8).toString());
        }
        int at = args.length > 0 && !args[0].startsWith("-") && (args[0].equals("cluster-id") || args[0].equals("list-endpoints")) ? 1 : 0;
        all.addAll(at, List.of("--bootstrap-server", fixture.bootstrap));
        return all.toArray(String[]::new);
    }

    /** Without what differs from moment to moment. */
    private static String plain(String text) {
        return text.replaceAll("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UUID").replaceAll("(?<![\\w-])[\\w-]{22}(?![\\w-])", "ID").replaceAll("TopicId: \\S+", "TopicId: ID").replaceAll("CreateTime:\\d+", "CreateTime:NOW").replaceAll("Epoch: \\d+", "Epoch: N")
            .replaceAll("HighWatermark: +\\d+", "HighWatermark: N").replaceAll("(?m)^(\\d+\\s+\\S+\\s+)\\d+(\\s+\\d+\\s+)\\d{13}(\\s+)\\d{13}", "$1N$2NOW$3NOW");
    }

    private static String sorted(String text) {
        return plain(text).lines().map(NameChecks::withSortedList).sorted().collect(Collectors.joining("\n"));
    }

    /** `topics [b, a]`: of topics that it has found Kafka's tool has no order either. */
    private static String withSortedList(String line) {
        int from = line.indexOf("topics ["), to = line.lastIndexOf("]");
        if (from < 0 || to < from) return line;
        return line.substring(0, from) + Stream.of(line.substring(from + 8, to).split(", ")).sorted().toList();
    }

    /** What happened, however the records were divided among answers. */
    private static Set<String> events(String text) throws Exception {
        Set<String> found = new TreeSet<>();
        for (String line : text.strip().split("\n")) {
            JsonNode event = new ObjectMapper().readTree(line);
            TreeMap<String, String> facts = new TreeMap<>();
            event.fieldNames().forEachRemaining(name -> facts.put(name, Set.of("timestamp", "count", "partitions").contains(name) ? "" : event.get(name).toString()));
            found.add(facts.toString());
            for (JsonNode partition : event.path("partitions"))
                for (JsonNode offset : partition.get("offsets")) found.add(event.get("name") + " " + partition.get("topic") + " " + partition.get("partition") + " " + offset);
        }
        return found;
    }

    /** Each directory with its replicas, in no order. Their sizes depend on how a producer divided its records. */
    private static Set<String> directories(String text) throws Exception {
        String[] lines = text.strip().split("\n");
        Set<String> found = new TreeSet<>();
        for (JsonNode broker : new ObjectMapper().readTree(lines[lines.length - 1]).get("brokers"))
            for (JsonNode dir : broker.get("logDirs")) {
                String where = broker.get("broker") + " " + dir.get("logDir") + " " + dir.get("error") + " ";
                found.add(where);
                for (JsonNode replica : dir.get("partitions")) found.add(where + replica.get("partition") + " " + replica.get("offsetLag") + " " + replica.get("isFuture"));
            }
        return found;
    }
}
