import java.io.File;
import java.io.FileWriter;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A transactional producer, and a read-committed member of a group for each protocol, until FILE.stop exists.
 * Arguments: BOOTSTRAP FILE TOPIC PARTITIONS PROTOCOL... Each group is named after its protocol.
 *
 * <p>Transaction N writes the value N to each partition, and the offset N for partition 0 to the group "progress". The size of
 * FILE.round is the round. In each round, new consumers replace the old ones. Each line of FILE is an event: "committed ROUND N",
 * "aborted ROUND N", "read ROUND GROUP PARTITION OFFSET VALUE" or "saved ROUND GROUP PARTITION OFFSET". A fatal error ends it with 1.
 * FILE.kafka exists while nodes of Kafka give up their partitions. The producer may then be replaced, once in a run.
 */
public class MigrationLoad {
    static String bootstrap, topic;
    static File stop, round, kafkaResigns;
    static PrintWriter events;

    public static void main(String[] arguments) throws Exception {
        bootstrap = arguments[0];
        stop = new File(arguments[1] + ".stop");
        round = new File(arguments[1] + ".round");
        kafkaResigns = new File(arguments[1] + ".kafka");
        events = new PrintWriter(new FileWriter(arguments[1]), true);
        topic = arguments[2];
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        for (String protocol : List.of(arguments).subList(4, arguments.length)) {
            new Thread(() -> {
                while (!stop.exists()) consume(protocol, round.length());
            }).start();
        }
        produce(Integer.parseInt(arguments[3]));
    }

    static KafkaProducer<String, String> newProducer() {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", "java", "transaction.timeout.ms", 600_000,
                "max.block.ms", 300_000, "delivery.timeout.ms", 300_000);
        var producer = new KafkaProducer<>(new HashMap<>(settings), new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    static void produce(int partitions) throws InterruptedException {
        var producer = newProducer();
        boolean replaced = false;
        for (int number = 1; !stop.exists(); number++) {
            boolean committed = false;
            try {
                committed = transact(producer, partitions, number);
            } catch (ProducerFencedException | InvalidTxnStateException error) {
                // Until it has unloaded its partition, a replaced coordinator of Kafka refuses EndTxn from its stale state.
                if (replaced || !kafkaResigns.exists()) throw error;
                error.printStackTrace();
                replaced = true;
                producer.close(Duration.ZERO);
                producer = newProducer();
            }
            events.println((committed ? "committed " : "aborted ") + round.length() + " " + number);
            Thread.sleep(100);  // limits the rate
        }
        producer.close();
    }

    @SuppressWarnings("removal")
    static boolean transact(KafkaProducer<String, String> producer, int partitions, int number) {
        boolean commit = number % 4 != 0;
        producer.beginTransaction();
        try {
            for (int partition = 0; partition < partitions; partition++)
                producer.send(new ProducerRecord<>(topic, partition, null, String.valueOf(number)));
            producer.sendOffsetsToTransaction(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(number)),
                    new ConsumerGroupMetadata("progress"));
            producer.flush();
            if (commit) producer.commitTransaction();
        } catch (ProducerFencedException | InvalidTxnStateException error) {
            throw error;
        } catch (KafkaException error) {  // if it is fatal, or the outcome is unknown, the abort throws
            error.printStackTrace();
            commit = false;
        }
        if (!commit) producer.abortTransaction();
        return commit;
    }

    static void consume(String protocol, long ownRound) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", protocol, "group.protocol", protocol,
                "isolation.level", "read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", false);
        String source = ownRound + " " + protocol + " ";
        try (var consumer = new KafkaConsumer<>(new HashMap<>(settings), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (round.length() == ownRound && !stop.exists()) {
                Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(250))) {
                    events.println("read " + source + record.partition() + " " + record.offset() + " " + record.value());
                    next.put(new TopicPartition(topic, record.partition()), new OffsetAndMetadata(record.offset() + 1));
                }
                if (next.isEmpty()) continue;
                try {
                    consumer.commitSync(next);
                    next.forEach((partition, offset) -> events.println("saved " + source + partition.partition() + " " + offset.offset()));
                } catch (CommitFailedException | RebalanceInProgressException | RetriableException error) {
                    error.printStackTrace();  // the group may read these records again
                }
            }
        }
    }
}
