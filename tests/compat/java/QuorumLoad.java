import java.io.File;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Two idempotent producers and a consumer on partition 0 of each topic, until FILE.stop exists. The producer "java3" asks for three
 * copies in its client id. Arguments: BOOTSTRAP FILE TOPIC...
 *
 * <p>Each line of FILE is an event: "acknowledged TOPIC OFFSET VALUE", "read TOPIC OFFSET VALUE" or "refused TOPIC ERROR VALUE".
 * A value is the producer's name and a number, as in java-17.
 */
public class QuorumLoad {
    public static void main(String[] arguments) throws Exception {
        String bootstrap = arguments[0];
        File stop = new File(arguments[1] + ".stop");
        List<String> topics = Arrays.asList(arguments).subList(2, arguments.length);
        try (PrintWriter events = new PrintWriter(arguments[1]);
                KafkaProducer<String, String> usual = producer(bootstrap, "java");
                KafkaProducer<String, String> three = producer(bootstrap, "java3-quorum.required.acks=3");
                KafkaConsumer<String, String> consumer = consumer(bootstrap, topics)) {
            for (int number = 0; !stop.exists(); number++) {
                for (String topic : topics) {
                    send(usual, topic, "java-" + number, events);
                    send(three, topic, "java3-" + number, events);
                }
                long until = System.nanoTime() + Duration.ofMillis(50).toNanos();
                while (System.nanoTime() < until) {
                    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(25)))
                        events.println("read " + record.topic() + " " + record.offset() + " " + record.value());
                }
                events.flush();
            }
        }
    }

    static void send(KafkaProducer<String, String> producer, String topic, String value, PrintWriter events) {
        producer.send(new ProducerRecord<>(topic, 0, null, value), (metadata, error) -> {
            if (error == null) events.println("acknowledged " + topic + " " + metadata.offset() + " " + value);
            else events.println("refused " + topic + " " + error.getClass().getSimpleName() + " " + value);
        });
    }

    static KafkaProducer<String, String> producer(String bootstrap, String clientId) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "client.id", clientId, "enable.idempotence", true,
                "delivery.timeout.ms", 300_000);
        return new KafkaProducer<>(new HashMap<>(settings), new StringSerializer(), new StringSerializer());
    }

    /** Without a reset policy, a truncation below the consumer's position is an exception, which ends the program. */
    static KafkaConsumer<String, String> consumer(String bootstrap, List<String> topics) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "none");
        var consumer = new KafkaConsumer<>(new HashMap<>(settings), new StringDeserializer(), new StringDeserializer());
        List<TopicPartition> partitions = new ArrayList<>();
        for (String topic : topics) partitions.add(new TopicPartition(topic, 0));
        consumer.assign(partitions);
        for (TopicPartition partition : partitions) consumer.seek(partition, 0);
        return consumer;
    }
}
