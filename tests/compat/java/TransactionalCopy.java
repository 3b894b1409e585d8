// TransactionalCopy BOOTSTRAP SOURCE TARGET GROUP COUNT: copies COUNT records of one partition in transactions, with the group's
// offsets. It aborts every third transaction and continues at the committed offset.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class TransactionalCopy {
  public static void main(String[] args) {
    var source = new TopicPartition(args[1], 0);
    Map<String, Object> reading = Map.of("bootstrap.servers", args[0], "group.id", args[3], "auto.offset.reset", "earliest",
        "enable.auto.commit", false, "isolation.level", "read_committed", "max.poll.records", 10);
    Map<String, Object> writing = Map.of("bootstrap.servers", args[0], "transactional.id", args[3]);
    try (var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      consumer.subscribe(List.of(source.topic()));
      for (int copied = 0, transactions = 0; copied < Integer.parseInt(args[4]);) {
        var records = consumer.poll(Duration.ofMillis(500));
        if (records.isEmpty()) continue;
        producer.beginTransaction();
        for (var record : records) producer.send(new ProducerRecord<>(args[2], record.value()));
        producer.sendOffsetsToTransaction(Map.of(source, new OffsetAndMetadata(consumer.position(source))), consumer.groupMetadata());
        producer.flush();
        if (++transactions % 3 == 0) {
          producer.abortTransaction();
          consumer.seek(source, consumer.committed(Set.of(source)).get(source));
        } else {
          producer.commitTransaction();
          copied += records.count();
        }
      }
    }
  }
}
