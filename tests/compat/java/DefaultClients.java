import java.io.File;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A producer and a member of a group with their default settings, until FILE.stop exists. Arguments: BOOTSTRAP FILE TOPIC
 *
 * <p>FILE gets the events of QuorumLoad.
 */
public class DefaultClients {
    public static void main(String[] arguments) throws Exception {
        File stop = new File(arguments[1] + ".stop");
        String topic = arguments[2];
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", "java");
        try (PrintWriter events = new PrintWriter(arguments[1]);
                var producer = new KafkaProducer<>(new HashMap<>(settings), new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(new HashMap<>(settings), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            for (int number = 0; !stop.exists(); number++) {
                String value = "java-" + number;
                producer.send(new ProducerRecord<>(topic, value), (metadata, error) -> {
                    if (error == null) events.println("acknowledged " + topic + " " + metadata.offset() + " " + value);
                    else events.println("refused " + topic + " " + error.getClass().getSimpleName() + " " + value);
                });
                long until = System.nanoTime() + Duration.ofMillis(20).toNanos();
                while (System.nanoTime() < until) {
                    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(10)))
                        events.println("read " + record.topic() + " " + record.offset() + " " + record.value());
                }
                events.flush();
            }
        }
    }
}
