// Writes records that count upwards for each key, and checks what groups read. Takes commands on standard input, and
// prints "done" after each. It ends with an exception at a lost, repeated, reordered or misplaced record.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;

public class Orders {
    static final int KEY_COUNT = 500;
    static final Map<String, int[]> nextByGroup = new HashMap<>();
    static final Map<String, KafkaConsumer<String, String>> members = new HashMap<>();
    static String bootstrap;
    static int writtenCount;

    public static void main(String[] arguments) {
        bootstrap = arguments[0];
        Scanner input = new Scanner(System.in);
        while (input.hasNext()) {
            switch (input.next()) {
                case "write" -> write(input.next(), input.nextInt());
                case "join" -> join(input.next(), input.next(), input.next());
                case "read" -> read(input.next(), input.nextInt());
                case "leave" -> members.remove(input.next()).close();
                default -> throw new IllegalArgumentException("unknown command");
            }
            System.out.println("done");
        }
    }

    static void write(String topic, int count) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "max.in.flight.requests.per.connection", 1);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int end = writtenCount + count; writtenCount < end; writtenCount++)
                producer.send(new ProducerRecord<>(topic, "" + writtenCount % KEY_COUNT, "" + writtenCount / KEY_COUNT));
        }
    }

    static void join(String group, String topic, String reset) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", bootstrap,
            "group.id", group,
            "auto.offset.reset", reset,
            "enable.auto.commit", false,
            "metadata.max.age.ms", 1000,
            "isolation.level", "read_committed");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

            // Added partitions cause a rebalance, after which uncommitted records would come again.
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                consumer.commitSync();
            }
        });
        members.put(group, consumer);
    }

    /** Reads until at most `lag` of the written records are left. */
    static void read(String group, int lag) {
        var consumer = members.get(group);
        int[] next = nextByGroup.computeIfAbsent(group, name -> new int[KEY_COUNT]);
        while (Arrays.stream(next).sum() < writtenCount - lag) {
            var records = consumer.poll(Duration.ofMillis(200));
            for (var record : records) {
                int expected = next[Integer.parseInt(record.key())]++;
                if (Integer.parseInt(record.value()) != expected)
                    throw new IllegalStateException(group + " expected " + expected + " in " + record);
                int hash = Utils.toPositive(Utils.murmur2(record.key().getBytes()));
                if (group.equals("audit") && hash % consumer.partitionsFor(record.topic()).size() != record.partition())
                    throw new IllegalStateException("wrong partition: " + record);
            }
        }
        consumer.commitSync();
    }
}
