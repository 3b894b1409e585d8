import java.io.FileWriter;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Two members of the share group "share", and the exactly-once application of the streams group "streams", until they are killed.
 * Arguments: BOOTSTRAP FILE TOPIC OUTPUT. For each record, the application writes "VALUE COUNT" to OUTPUT.
 *
 * <p>Each line of FILE is "delivered PARTITION VALUE", or "accepted PARTITION VALUE" once the broker has confirmed that.
 */
public class QueueLoad {
    public static void main(String[] arguments) throws Exception {
        var events = new PrintWriter(new FileWriter(arguments[1]), true);
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        for (int i = 0; i < 2; i++) new Thread(() -> work(arguments[0], arguments[2], events)).start();
        count(arguments[0], arguments[2], arguments[3], arguments[1] + ".state");
    }

    static void work(String bootstrap, String topic, PrintWriter events) {
        var consumer = new KafkaShareConsumer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", "share", "share.acknowledgement.mode", "explicit"),
                new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            var accepted = new ArrayList<ConsumerRecord<String, String>>();
            for (var record : consumer.poll(Duration.ofMillis(250))) {
                events.println("delivered " + record.partition() + " " + record.value());
                boolean release = record.offset() % 7 == 0 && record.deliveryCount().orElseThrow() == 1;
                consumer.acknowledge(record, release ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
                if (!release) accepted.add(record);
            }
            consumer.commitSync().forEach((partition, error) -> {
                for (var record : accepted)
                    if (error.isEmpty() && record.partition() == partition.partition())
                        events.println("accepted " + record.partition() + " " + record.value());
            });
        }
    }

    static void count(String bootstrap, String topic, String output, String folder) {
        var properties = new Properties();
        properties.putAll(Map.of("bootstrap.servers", bootstrap, "application.id", "streams", "group.protocol", "streams", "state.dir", folder,
                "processing.guarantee", "exactly_once_v2", "replication.factor", 3, "statestore.cache.max.bytes", 0, "commit.interval.ms", 500,
                "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
        var builder = new StreamsBuilder();
        builder.<String, String>stream(topic)
                .groupBy((key, value) -> value)
                .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
                .toStream()
                .mapValues((key, count) -> key + " " + count)
                .to(output);
        var streams = new KafkaStreams(builder.build(), properties);
        streams.setUncaughtExceptionHandler(error -> {
            error.printStackTrace();
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        streams.start();
    }
}
