import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

/**
 * PipelineMain bootstrap stateDirectory input output...: the sum of testing/commands/bench/pipeline/stacks.ts, for
 * Java's Kafka Streams. Each output has an application of its own, as each query has in ksqlDB.
 */
final class PipelineMain {
    private static final ObjectMapper MAPPER = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    record Order(String shop, long cents) {}
    record Change(Order after) {}

    public static void main(String[] args) {
        for (int i = 3; i < args.length; i++) {
            Properties properties = new Properties();
            properties.put("bootstrap.servers", args[0]);
            properties.put("state.dir", args[1]);
            properties.put("application.id", args[i]);
            properties.put("processing.guarantee", "exactly_once_v2");
            StreamsBuilder builder = new StreamsBuilder();
            builder.stream(args[2], Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .map((key, value) -> centsByShop(value))
                .groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
                .reduce(Long::sum)
                .toStream()
                .mapValues(cents -> "{\"cents\":" + cents + "}")
                .to(args[i], Produced.with(Serdes.String(), Serdes.String()));
            new KafkaStreams(builder.build(), properties).start();
        }
    }

    private static KeyValue<String, Long> centsByShop(byte[] change) {
        try {
            Order order = MAPPER.readValue(change, Change.class).after();
            return KeyValue.pair(order.shop(), order.cents());
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    private PipelineMain() {}
}
